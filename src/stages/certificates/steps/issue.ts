/** Creates a new key and certificate next to the ones in use. */
import { CommandFailedError } from '../../../clients/core/command.ts';
import { explainSigningFailure } from '../clients/certificate-authority.ts';
import {
  certificateFileQuery,
  deleteUnusedKeyFiles,
  inspectSigningRequest,
  saveNextCertificate,
  nextPublicKeyQuery,
  createKeyAndSigningRequest,
} from '../clients/key-files.ts';
import { runQuery } from '../../../clients/core/query.ts';
import {
  parseCertificateChain,
  formatIsoDay,
  findCertificateProblems,
  findSigningRequestProblems,
  isSelfSignedCertificate,
  formatRemainingValidity,
  findIssuerChain,
  getRenewalReason,
} from '../x509.ts';
import { signWithConfiguredCa } from '../signing.ts';
import { getOwnNodeShell } from '../resolve-host.ts';
import { CertificateTargetError } from '../targets/target.ts';
import { defineCertificateStep } from './define-step.ts';

/** A certificate with a shorter lifetime leaves too little margin for weekly runs. */
const minLifetimeMs = 21 * 86_400_000;

export const issueCertificateHandler = defineCertificateStep(
  { deadlineKeys: ['maintenance'], awaited: 'its authority to sign it', usuallyS: 5 },
  'was not renewed',
  {
    run: async ({ step, context, settings: said, target: { on, files, needsCaCertificate: wantsRoot } }) => {
      const { runtime: site } = context;
      const around = { ports: site.ports, config: site.config, seen: context.getClusterState() };
      await deleteUnusedKeyFiles(on, files);
      // The request is checked on the local node, because it comes from another machine and a CA signs whatever it is given.
      const request = await inspectSigningRequest(getOwnNodeShell(around), await createKeyAndSigningRequest(on, files, said.names));
      const unwanted = request === undefined ? ['it is damaged'] : findSigningRequestProblems(request, said.names);
      if (request === undefined || unwanted.length > 0)
        throw new CertificateTargetError(
          `the request that ${on.host.name} has made is not signed: ${unwanted.join('; ')}`,
          'see what its openssl adds to requests, in openssl.cnf there',
        );
      const { certificate, root } = await signWithConfiguredCa(said.ca, request.request, around).catch((error: unknown) => {
        if (!(error instanceof CommandFailedError)) throw error;
        throw new CertificateTargetError(
          `its authority does not sign: ${explainSigningFailure(error)}`,
          `check it on ${error.host}, and certificates.${step.certificate ?? ''}.ca`,
        );
      });
      const publicKey = (await runQuery(on, nextPublicKeyQuery(files))) ?? '';
      const nowMs = site.ports.clock.now();
      const faults = findCertificateProblems({ certificate, publicKey }, { names: said.names, root, nowMs });
      if (faults.length > 0)
        throw new CertificateTargetError(
          `what its authority has issued cannot be served: ${faults.join('; ')}`,
          'have it sign what it is asked for, no less and no more; for openssl: -copy_extensions copy',
        );
      const [own, ...between] = parseCertificateChain(certificate) ?? [];
      const [authority] = parseCertificateChain(root) ?? [];
      if (own === undefined || authority === undefined) throw new Error('a certificate without faults is one');
      // Clients have the root certificate but not an intermediate one, so the server has to send that.
      const also = between.length === 0 && (wantsRoot === true || !isSelfSignedCertificate(authority)) ? [authority] : between;
      await saveNextCertificate(on, files, [own, ...also].map(({ pem }) => pem).join(''));
      const first = findIssuerChain(certificate, parseCertificateChain(root) ?? [])?.find(
        ({ validUntilMs: untilMs }) => untilMs < own.validUntilMs,
      );
      if (first !== undefined)
        await context.record({
          type: 'warned',
          subject: step.node,
          what: `${first.subject}, which has signed it, ends on ${formatIsoDay(first.validUntilMs)} and this certificate with it`,
          next: 'make a new authority before that, and have clients trust it',
        });
      if (own.validUntilMs - nowMs < minLifetimeMs)
        await context.record({
          type: 'warned',
          subject: step.node,
          what: `its authority lets it live for ${formatRemainingValidity(own.validUntilMs - nowMs)} only`,
          next: 'allow it more time there (step-ca: maxTLSCertDuration), or run proxroll more often',
        });
    },
    satisfied: async ({ context, settings: said, target: { on, files } }) => {
      const publicKey = await runQuery(on, nextPublicKeyQuery(files));
      const certificate = await runQuery(on, certificateFileQuery(files, 'next'));
      const [own] = parseCertificateChain(certificate) ?? [];
      const isWhole = publicKey !== undefined && own !== undefined && hasKey(certificate, publicKey);
      if (!isWhole || getRenewalReason(own, said.names, context.runtime.ports.clock.now()) !== undefined)
        return { yes: false, seen: 'there is no new certificate yet', again: true };
      return { yes: true, detail: `valid until ${new Date(own.validUntilMs).toISOString().slice(0, 10)}` };
    },
  },
);

function hasKey(certificate: string, publicKey: string): boolean {
  return !findCertificateProblems({ certificate, publicKey }, { names: [], root: certificate, nowMs: 0 }).includes(
    'it belongs to another key',
  );
}
