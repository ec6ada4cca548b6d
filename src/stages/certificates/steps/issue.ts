/** Creates a new key and certificate and stores them beside the current ones, without installing them. */
import { CommandFailedError } from '../../../clients/core/command.ts';
import { explainSigningFailure } from '../clients/certificate-authority.ts';
import {
  certificateFileQuery,
  deleteUnusedKeyFiles,
  inspectSigningRequest,
  savePendingCertificate,
  pendingPublicKeyQuery,
  createKeyAndSigningRequest,
} from '../clients/key-files.ts';
import { runQuery } from '../../../clients/core/query.ts';
import {
  parseCertificateChain,
  formatIsoDay,
  certificateHasPublicKey,
  findCertificateProblems,
  findSigningRequestProblems,
  isSelfSignedCertificate,
  formatCertificateTimeLeft,
  findIssuerChain,
  getCertificateRenewalReason,
} from '../x509.ts';
import { signWithConfiguredCa } from '../signing.ts';
import { getLocalNodeShell } from '../resolve-host.ts';
import { CertificateTargetError } from '../targets/target.ts';
import { defineCertificateStep } from './define-step.ts';

/** Certificates should be valid for at least this long. Otherwise, weekly runs have too few chances to renew them before they expire. */
const minLifetimeMs = 21 * 86_400_000;

export const issueCertificateHandler = defineCertificateStep(
  { deadlineKeys: ['maintenance'], awaited: 'the CA to sign the certificate', usuallyS: 5 },
  'was not renewed',
  {
    run: async ({ step, context, settings, target: { hostShell, files, needsCaCertificate: wantsRoot } }) => {
      const { runtime } = context;
      const lookup = { ports: runtime.ports, config: runtime.config, cluster: context.getClusterState() };
      await deleteUnusedKeyFiles(hostShell, files);
      // The signing request comes from another machine, and a CA signs whatever it is given, so the request is validated on the local node
      // first.
      const request = await inspectSigningRequest(
        getLocalNodeShell(lookup),
        await createKeyAndSigningRequest(hostShell, files, settings.names),
      );
      const requestProblems =
        request === undefined ? ['openssl cannot parse the request'] : findSigningRequestProblems(request, settings.names);
      if (request === undefined || requestProblems.length > 0)
        throw new CertificateTargetError(
          `the signing request from ${hostShell.host.name} was rejected: ${requestProblems.join('; ')}`,
          'check whether openssl.cnf on that machine adds names or extensions to signing requests',
        );
      const { certificate, root } = await signWithConfiguredCa(settings.ca, request.request, lookup).catch((error: unknown) => {
        if (!(error instanceof CommandFailedError)) throw error;
        throw new CertificateTargetError(
          `the CA failed to sign the request: ${explainSigningFailure(error)}`,
          `check the CA on ${error.host} and the settings in certificates.${step.certificate ?? ''}.ca`,
        );
      });
      const publicKey = (await runQuery(hostShell, pendingPublicKeyQuery(files))) ?? '';
      const nowMs = runtime.ports.clock.now();
      const problems = findCertificateProblems({ certificate, publicKey }, { names: settings.names, root, nowMs });
      if (problems.length > 0)
        throw new CertificateTargetError(
          `the certificate that the CA issued is unusable: ${problems.join('; ')}`,
          'make the CA sign exactly the requested names; for openssl, use -copy_extensions copy',
        );
      const [leaf, ...intermediates] = parseCertificateChain(certificate) ?? [];
      const [authority] = parseCertificateChain(root) ?? [];
      if (leaf === undefined || authority === undefined) throw new Error('a validated certificate could not be parsed');
      // If the signing CA is an intermediate, its certificate is added to the chain, because clients have only the root certificate.
      const chain = intermediates.length === 0 && (wantsRoot === true || !isSelfSignedCertificate(authority)) ? [authority] : intermediates;
      await savePendingCertificate(hostShell, files, [leaf, ...chain].map(({ pem }) => pem).join(''));
      const expiringIssuer = findIssuerChain(certificate, parseCertificateChain(root) ?? [])?.find(
        ({ validUntilMs: untilMs }) => untilMs < leaf.validUntilMs,
      );
      if (expiringIssuer !== undefined)
        await context.record({
          type: 'warned',
          subject: step.machine,
          headline: `the issuer ${expiringIssuer.subject} expires on ${formatIsoDay(expiringIssuer.validUntilMs)}, after which clients will reject this certificate`,
          advice: 'create a new CA before that date and install it on your clients',
        });
      if (leaf.validUntilMs - nowMs < minLifetimeMs)
        await context.record({
          type: 'warned',
          subject: step.machine,
          headline: `the CA issued a certificate that is valid for only ${formatCertificateTimeLeft(leaf.validUntilMs - nowMs)}`,
          advice: "raise the CA's maximum lifetime (step-ca: maxTLSCertDuration), or run proxroll more often",
        });
    },
    satisfied: async ({ context, settings, target: { hostShell, files } }) => {
      const publicKey = await runQuery(hostShell, pendingPublicKeyQuery(files));
      const certificate = await runQuery(hostShell, certificateFileQuery(files, 'next'));
      const [leaf] = parseCertificateChain(certificate) ?? [];
      const isComplete = publicKey !== undefined && leaf !== undefined && certificateHasPublicKey(leaf, publicKey);
      if (!isComplete || getCertificateRenewalReason(leaf, settings.names, context.runtime.ports.clock.now()) !== undefined)
        return { yes: false, evidence: 'there is no new certificate yet', again: true };
      return { yes: true, detail: `valid until ${new Date(leaf.validUntilMs).toISOString().slice(0, 10)}` };
    },
  },
);
