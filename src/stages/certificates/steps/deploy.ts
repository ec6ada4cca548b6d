/**
 * These steps install a new key pair and keep the old one until clients receive the new certificate. If they do not, the old pair is
 * restored.
 */
import { runQuery } from '../../../clients/core/query.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { PerRunState } from '../../../engine/context/per-run-state.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { getStepRecoveryData } from '../../../engine/journal/run-state.ts';
import { parseCertificateChain } from '../x509.ts';
import { getInstalledCertificate, fetchServedCertificates, listServedCertificateMismatches } from '../served-certificates.ts';
import { defineCertificateStep } from './define-step.ts';
import { certificateFileQuery, deleteUnusedKeyFiles, unusedKeyFilesQuery } from '../clients/key-files.ts';

/**
 * The state that is saved in the journal before a certificate is installed. `fingerprint` identifies the new certificate, and `before`
 * identifies the old certificate. `shown` holds the fingerprint that clients received for each host name in `names`, or an empty string if
 * they received none.
 */
export type CertificateDeploymentRecord = {
  readonly fingerprint: string;
  readonly before: string;
  readonly names: readonly string[];
  readonly shown: readonly string[];
};

/** Returns the state that the deploy step saved in the journal, or `undefined` if that step has not started yet. */
export function getCertificateDeploymentRecord(step: MachineStep, context: RunContext): CertificateDeploymentRecord | undefined {
  return getStepRecoveryData(context.state(), getSiblingStepId(step, 'deploy')) as CertificateDeploymentRecord | undefined;
}

export const deployCertificateHandler = defineCertificateStep<CertificateDeploymentRecord>(
  { deadlineKeys: ['maintenance'], awaited: 'the new certificate to be installed', usuallyS: 5 },
  'was not replaced',
  {
    remember: async ({ context, target }) => {
      const [next] = parseCertificateChain(await runQuery(target.hostShell, certificateFileQuery(target.files, 'next'))) ?? [];
      if (next === undefined) throw new UnreadableStateError('the new certificate cannot be read');
      const shown = await fetchServedCertificates(target, context.runtime.ports.net);
      return {
        fingerprint: next.fingerprint,
        before: getInstalledCertificate(target)?.fingerprint ?? '',
        names: shown.map(({ name }) => name),
        shown: shown.map((entry) => ('certificate' in entry ? entry.certificate.fingerprint : '')),
      };
    },
    run: async ({ target }, { fingerprint }) => {
      if (getInstalledCertificate(target)?.fingerprint !== fingerprint) {
        // The server is reloaded once before the installation, so that a broken server configuration is detected while nothing has changed.
        // This test is skipped if no certificate is installed yet, because the configuration may then refer to files that do not exist.
        if (getInstalledCertificate(target) !== undefined) await target.reload();
        await target.installNext();
      }
      await target.reload();
    },
    satisfied: ({ target }, { fingerprint }) =>
      Promise.resolve(
        getInstalledCertificate(target)?.fingerprint === fingerprint
          ? { yes: true }
          : { yes: false, evidence: 'the previous certificate is still installed', again: true },
      ),
  },
);

export const restoreCertificateHandler = defineCertificateStep(
  { deadlineKeys: ['maintenance'], awaited: 'the previous certificate to be served again', usuallyS: 5, restoresNode: true },
  'could not be restored',
  {
    run: async ({ context, target, step }) => {
      if (getInstalledCertificate(target)?.fingerprint !== getCertificateDeploymentRecord(step, context)?.before)
        await target.restorePrevious();
      await target.reload();
    },
    satisfied: async ({ context, target, step }) => {
      const { before = '', names = [], shown = [] } = getCertificateDeploymentRecord(step, context) ?? {};
      if (getInstalledCertificate(target)?.fingerprint !== before)
        return { yes: false, evidence: 'the new certificate is still installed', again: true };
      const served = await fetchServedCertificates(target, context.runtime.ports.net);
      const changedNames = names.filter((name, index) => {
        const entry = served.find((candidate) => candidate.name === name);
        const fingerprint = entry !== undefined && 'certificate' in entry ? entry.certificate.fingerprint : '';
        return shown[index] !== '' && fingerprint !== shown[index];
      });
      return changedNames.length === 0
        ? { yes: true }
        : { yes: false, evidence: `${changedNames.join(', ')} serves a different certificate than before` };
    },
  },
);

export const deleteUnusedKeysHandler = defineCertificateStep(
  { deadlineKeys: ['maintenance'], awaited: 'unused keys to be deleted', usuallyS: 1, restoresNode: true },
  'has left a key behind',
  {
    run: ({ target: { hostShell, files } }) => deleteUnusedKeyFiles(hostShell, files),
    satisfied: async ({ target: { hostShell, files } }) => {
      const remaining = await runQuery(hostShell, unusedKeyFilesQuery(files));
      return remaining.length === 0 ? { yes: true } : { yes: false, evidence: `not deleted: ${remaining.join(', ')}`, again: true };
    },
  },
);

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** Maps a step ID to the time at which that step last reloaded its server. */
    lastCertificateReloadMs?: Map<string, number>;
  }
}

function getLastReloadTimes({ perRun }: RunContext): NonNullable<PerRunState['lastCertificateReloadMs']> {
  return (perRun.lastCertificateReloadMs ??= new Map());
}
/** After a reload, a server's old processes may go on answering for several seconds. */
const handoverMs = 15_000;

export type CertificateToVerify = { readonly fingerprint: string; readonly first: boolean };

export const verifyCertificateHandler = defineCertificateStep<CertificateToVerify>(
  { deadlineKeys: ['maintenance'], awaited: 'the server to serve the certificate', usuallyS: 5, restoresNode: true },
  'is not served to clients',
  {
    remember: ({ context, target, step }) =>
      Promise.resolve({
        fingerprint: getInstalledCertificate(target)?.fingerprint ?? '',
        first: getCertificateDeploymentRecord(step, context)?.before === '',
      }),
    run: async ({ context, target, step }, { fingerprint }) => {
      const { net, clock } = context.runtime.ports;
      if (listServedCertificateMismatches(await fetchServedCertificates(target, net), fingerprint).length > 0) await target.reload();
      getLastReloadTimes(context).set(step.id, clock.elapsed());
    },
    satisfied: async ({ context, target, step }, { fingerprint, first }) => {
      const { net, clock } = context.runtime.ports;
      const mismatches = listServedCertificateMismatches(await fetchServedCertificates(target, net), fingerprint);
      if (target.names.length > 0 && mismatches.length === 0) return { yes: true, detail: target.names.join(', ') };
      const waitedMs = clock.elapsed() - (getLastReloadTimes(context).get(step.id) ?? Number.NEGATIVE_INFINITY);
      if (waitedMs < handoverMs && target.names.length > 0) return { yes: false, evidence: mismatches.join('; ') };
      // If this is the server's first certificate, the server may not be configured to use it yet. That is a warning and not a failure.
      if (target.names.length > 0 && !(first && mismatches.length === target.names.length))
        return { yes: false, evidence: mismatches.join('; '), again: true };
      await context.record({
        type: 'warned',
        subject: step.machine,
        headline: 'the certificate is installed, but no server uses it yet',
        advice:
          target.needsCaCertificate === true
            ? 'assign the certificate to your proxy hosts in Nginx Proxy Manager'
            : `configure your server to use ${target.files.certificate}`,
      });
      return { yes: true, detail: 'not in use yet' };
    },
  },
);
