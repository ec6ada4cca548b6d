/** Creates a new key and certificate beside those in use. */
import { CommandFailed } from '../../../clients/at.ts';
import { whyNotSigned } from '../tools/authority.ts';
import { certificateQuery, dropOthers, inspectRequest, keepNext, nextPublicKeyQuery, requestFor } from '../tools/key-files.ts';
import { ask } from '../../../clients/query.ts';
import { certificatesOf, dayOf, faultsOf, faultsOfRequest, isRoot, leftText, signersOf, whyRenewed } from '../certificate.ts';
import { signedBy } from '../authority.ts';
import { ownAt } from '../host-named.ts';
import { Misplaced } from '../place.ts';
import { onCertificate } from './on-certificate.ts';

/** Enough time for a weekly run. */
const shortMs = 21 * 86_400_000;

export const issue = onCertificate({ mayTake: ['maintenance'], awaited: 'its authority to sign it', usuallyS: 5 }, 'was not renewed', {
  run: async ({ step, context, said, place: { on, files, wantsRoot } }) => {
    const { site } = context;
    const around = { ports: site.ports, config: site.config, seen: context.seen() };
    await dropOthers(on, files);
    // The machine of the certificate has made the request, and a CA signs whatever it gets.
    const request = await inspectRequest(ownAt(around), await requestFor(on, files, said.names));
    const unwanted = request === undefined ? ['it is damaged'] : faultsOfRequest(request, said.names);
    if (request === undefined || unwanted.length > 0)
      throw new Misplaced(
        `the request that ${on.host.name} has made is not signed: ${unwanted.join('; ')}`,
        'see what its openssl adds to requests, in openssl.cnf there',
      );
    const { certificate, root } = await signedBy(said.ca, request.request, around).catch((error: unknown) => {
      if (!(error instanceof CommandFailed)) throw error;
      throw new Misplaced(
        `its authority does not sign: ${whyNotSigned(error)}`,
        `check it on ${error.host}, and certificates.${step.certificate ?? ''}.ca`,
      );
    });
    const publicKey = (await ask(on, nextPublicKeyQuery(files))) ?? '';
    const nowMs = site.ports.clock.now();
    const faults = faultsOf({ certificate, publicKey }, { names: said.names, root, nowMs });
    if (faults.length > 0)
      throw new Misplaced(
        `what its authority has issued cannot be served: ${faults.join('; ')}`,
        'have it sign what it is asked for, no less and no more; for openssl: -copy_extensions copy',
      );
    const [own, ...between] = certificatesOf(certificate) ?? [];
    const [authority] = certificatesOf(root) ?? [];
    if (own === undefined || authority === undefined) throw new Error('a certificate without faults is one');
    // Clients have the root certificate, but not an intermediate one.
    const also = between.length === 0 && (wantsRoot === true || !isRoot(authority)) ? [authority] : between;
    await keepNext(on, files, [own, ...also].map(({ pem }) => pem).join(''));
    const first = signersOf(certificate, certificatesOf(root) ?? [])?.find(({ untilMs }) => untilMs < own.untilMs);
    if (first !== undefined)
      await context.record({
        type: 'warned',
        subject: step.node,
        what: `${first.subject}, which has signed it, ends on ${dayOf(first.untilMs)} and this certificate with it`,
        next: 'make a new authority before that, and have clients trust it',
      });
    if (own.untilMs - nowMs < shortMs)
      await context.record({
        type: 'warned',
        subject: step.node,
        what: `its authority lets it live for ${leftText(own.untilMs - nowMs)} only`,
        next: 'allow it more time there (step-ca: maxTLSCertDuration), or run proxroll more often',
      });
  },
  satisfied: async ({ context, said, place: { on, files } }) => {
    const publicKey = await ask(on, nextPublicKeyQuery(files));
    const certificate = await ask(on, certificateQuery(files, 'next'));
    const [own] = certificatesOf(certificate) ?? [];
    const isWhole = publicKey !== undefined && own !== undefined && hasKey(certificate, publicKey);
    if (!isWhole || whyRenewed(own, said.names, context.site.ports.clock.now()) !== undefined)
      return { yes: false, seen: 'there is no new certificate yet', again: true };
    return { yes: true, detail: `valid until ${new Date(own.untilMs).toISOString().slice(0, 10)}` };
  },
});

function hasKey(certificate: string, publicKey: string): boolean {
  return !faultsOf({ certificate, publicKey }, { names: [], root: certificate, nowMs: 0 }).includes('it belongs to another key');
}
