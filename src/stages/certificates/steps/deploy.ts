/**
 * These steps install a new key pair and keep the old one until clients receive the new certificate. If they do not, the old pair is
 * restored.
 */
import { runQuery } from '../../../clients/core/query.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getSiblingStepId, type RunContext } from '../../../engine/run-context.ts';
import { UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import { getStepMemo } from '../../../engine/journal/run-state.ts';
import { parseCertificateChain } from '../x509.ts';
import { getInstalledCertificate, fetchServedCertificates, listServedCertificateMismatches } from '../served-certificates.ts';
import { defineCertificateStep } from './define-step.ts';
import { certificateFileQuery, deleteUnusedKeyFiles, unusedKeyFilesQuery } from '../clients/key-files.ts';
import { createPerRunState } from '../../../engine/per-run-state.ts';

/**
 * The journal stores this before the installation. For each of `names`, `shown` has the fingerprint that clients received, or an empty
 * string.
 */
export type CertificateDeployment = {
  readonly fingerprint: string;
  readonly before: string;
  readonly names: readonly string[];
  readonly shown: readonly string[];
};

/** Returns `undefined` if the deploy step has not started yet. */
export function getCertificateDeployment(step: MachineStep, context: RunContext): CertificateDeployment | undefined {
  return getStepMemo(context.state(), getSiblingStepId(step, 'deploy')) as CertificateDeployment | undefined;
}

export const deployCertificateHandler = defineCertificateStep<CertificateDeployment>(
  { deadlineKeys: ['maintenance'], awaited: 'its server to have the new certificate', usuallyS: 5 },
  'was not replaced',
  {
    remember: async ({ context, target: place }) => {
      const [next] = parseCertificateChain(await runQuery(place.on, certificateFileQuery(place.files, 'next'))) ?? [];
      if (next === undefined) throw new UnreadableStateError('the new certificate cannot be read');
      const shown = await fetchServedCertificates(place, context.runtime.ports.net);
      return {
        fingerprint: next.fingerprint,
        before: getInstalledCertificate(place)?.fingerprint ?? '',
        names: shown.map(({ name }) => name),
        shown: shown.map((one) => ('certificate' in one ? one.certificate.fingerprint : '')),
      };
    },
    run: async ({ target: place }, { fingerprint }) => {
      if (getInstalledCertificate(place)?.fingerprint !== fingerprint) {
        // A trial reload comes first, so that a server with a broken configuration is left unchanged. It is skipped for the first
        // certificate, because the configuration may then refer to files that do not exist yet.
        if (getInstalledCertificate(place) !== undefined) await place.reload();
        await place.installNext();
      }
      await place.reload();
    },
    satisfied: ({ target: place }, { fingerprint }) =>
      Promise.resolve(
        getInstalledCertificate(place)?.fingerprint === fingerprint
          ? { yes: true }
          : { yes: false, seen: 'it has the one before', again: true },
      ),
  },
);

export const restoreCertificateHandler = defineCertificateStep(
  { deadlineKeys: ['maintenance'], awaited: 'the certificate before to be shown again', usuallyS: 5, restoresNode: true },
  'is not as it was before',
  {
    run: async ({ context, target: place, step }) => {
      if (getInstalledCertificate(place)?.fingerprint !== getCertificateDeployment(step, context)?.before) await place.restorePrevious();
      await place.reload();
    },
    satisfied: async ({ context, target: place, step }) => {
      const { before = '', names = [], shown = [] } = getCertificateDeployment(step, context) ?? {};
      if (getInstalledCertificate(place)?.fingerprint !== before)
        return { yes: false, seen: 'its server still has the new one', again: true };
      const now = await fetchServedCertificates(place, context.runtime.ports.net);
      const worse = names.filter((name, at) => {
        const one = now.find((other) => other.name === name);
        const fingerprint = one !== undefined && 'certificate' in one ? one.certificate.fingerprint : '';
        return shown[at] !== '' && fingerprint !== shown[at];
      });
      return worse.length === 0 ? { yes: true } : { yes: false, seen: `${worse.join(', ')} shows another one than before` };
    },
  },
);

export const deleteUnusedKeysHandler = defineCertificateStep(
  { deadlineKeys: ['maintenance'], awaited: 'keys that are not in use to be gone', usuallyS: 1, restoresNode: true },
  'has left a key behind',
  {
    run: ({ target: { on, files } }) => deleteUnusedKeyFiles(on, files),
    satisfied: async ({ target: { on, files } }) => {
      const left = await runQuery(on, unusedKeyFilesQuery(files));
      return left.length === 0 ? { yes: true } : { yes: false, seen: `${left.join(', ')} still there`, again: true };
    },
  },
);

/** Maps a step ID to the time at which that step last reloaded its server. */
const lastReloadMs = createPerRunState(() => new Map<string, number>());
/** After a reload, a server's old processes may go on answering for several seconds. */
const handoverMs = 15_000;

export type CertificateToVerify = { readonly fingerprint: string; readonly first: boolean };

export const verifyCertificateHandler = defineCertificateStep<CertificateToVerify>(
  { deadlineKeys: ['maintenance'], awaited: 'every name to show it', usuallyS: 5, restoresNode: true },
  'is not shown to clients',
  {
    remember: ({ context, target: place, step }) =>
      Promise.resolve({
        fingerprint: getInstalledCertificate(place)?.fingerprint ?? '',
        first: getCertificateDeployment(step, context)?.before === '',
      }),
    run: async ({ context, target: place, step }, { fingerprint }) => {
      const { net, clock } = context.runtime.ports;
      if (listServedCertificateMismatches(await fetchServedCertificates(place, net), fingerprint).length > 0) await place.reload();
      lastReloadMs(context).set(step.id, clock.elapsed());
    },
    satisfied: async ({ context, target: place, step }, { fingerprint, first }) => {
      const { net, clock } = context.runtime.ports;
      const wrong = listServedCertificateMismatches(await fetchServedCertificates(place, net), fingerprint);
      if (place.names.length > 0 && wrong.length === 0) return { yes: true, detail: place.names.join(', ') };
      const waitedMs = clock.elapsed() - (lastReloadMs(context).get(step.id) ?? Number.NEGATIVE_INFINITY);
      if (waitedMs < handoverMs && place.names.length > 0) return { yes: false, seen: wrong.join('; ') };
      // The server may not be configured to use its first certificate yet, which is only worth a warning.
      if (place.names.length > 0 && !(first && wrong.length === place.names.length))
        return { yes: false, seen: wrong.join('; '), again: true };
      await context.record({
        type: 'warned',
        subject: step.node,
        what: 'it is there, and no server shows it yet',
        next:
          place.needsCaCertificate === true
            ? 'choose it for its hosts in Nginx Proxy Manager'
            : `have your server use ${place.files.certificate}`,
      });
      return { yes: true, detail: 'not in use yet' };
    },
  },
);
