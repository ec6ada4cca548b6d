/** These steps refresh and upgrade a guest or another machine with apt, using the same code as for nodes. */
import { readDownloadedChangelogs } from '../../../../engine/cves/downloaded-changelogs.ts';
import { distUpgradeArgv } from '../../../../clients/apt/apt-get.ts';
import { wasDpkgBusyDuringAudit, listPackagesInDpkgAudit, installedPackagesQuery, dpkgAuditQuery } from '../../../../clients/apt/dpkg.ts';
import { runQuery, runQueries } from '../../../../clients/core/query.ts';
import { downloadUnitName } from '../../../../clients/linux/systemd/unit-names.ts';
import { getGuestCleanUpMode } from '../../../../config/machine-settings.ts';
import { stripArchitecture, emptyPackageSet } from '../../../../model/packages/package-set.ts';
import { PauseError, type PauseCode } from '../../../../model/run/pause.ts';
import { propertiesByStepKind } from '../../../../model/plan/step-traits.ts';
import type { MachineStep } from '../../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type StepProbeResult } from '../../../../engine/context/step-handler.ts';
import { createPackageCleanUpHandler } from '../../../debian/unused-kernels-and-packages/clean-up.ts';
import { createAptRefreshHandler } from '../../../debian/refresh-and-download.ts';
import { createAptUpgradeHandler } from '../../../debian/upgrade.ts';
import {
  removeSystemdJob,
  pollSystemdJob,
  buildPackageLockRetryResult,
  buildPackageLockWaitResult,
  startSystemdJob,
  buildJobStillRunningResult,
} from '../../../debian/systemd-job.ts';
import { withAptPins } from '../../../../clients/apt/pins.ts';
import { recordBrokenRepositories, type RepositoryFailure } from '../../../../engine/records/repository-problem.ts';
import { readRecordBeforeRun } from '../../../../engine/records/record-store.ts';
import { findBrokenRepositories } from '../../../../clients/apt/broken-repositories.ts';
import { isRepositoryOutage } from '../../../../clients/apt/outages.ts';
import { findEndedRelease } from '../../../../engine/inventory/ended-release.ts';
import { withStepTraits } from '../driver.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

// The optional callbacks of this handler are omitted. Only cluster nodes need them, because only nodes have guests to move away before an
// upgrade.
const aptUpgradeHandler = createAptUpgradeHandler();
const withPackageSet = (step: MachineStep) => ({ ...step, set: step.set ?? emptyPackageSet });

async function recordRefresh({ machine }: MachineStep, failure: RepositoryFailure | undefined, context: RunContext): Promise<boolean> {
  return recordBrokenRepositories(
    getHostShell(context, machine),
    await readRecordBeforeRun(machine, context),
    failure,
    context.runtime.ports,
    context.getClusterState(),
  );
}

/** The machine goes on with the repositories that work. Its plan learns of the others from its record. */
export const refreshMachinePackageListsHandler = withStepTraits(
  propertiesByStepKind.refresh,
  createAptRefreshHandler<MachineStep>(
    (step, context) => recordRefresh(step, undefined, context),
    async (step, { log, cause }, context) => {
      const broken = findBrokenRepositories(log);
      const isRecorded =
        broken !== undefined && (await recordRefresh(step, { ...broken, cause, isOutage: isRepositoryOutage(log) }, context));
      // An ended release may have no repository left, which is no new failure each night.
      const goesOn =
        isRecorded &&
        (broken.areOthersRefreshed || (await findEndedRelease(getHostShell(context, step.machine), context.runtime.ports)) !== undefined);
      return goesOn ? { yes: true, detail: `not every repository works: ${cause}` } : undefined;
    },
  ),
);

/** Waiting for another process that is at work, such as unattended-upgrades, does not count as a failed attempt. */
async function waitForBusyDpkg(node: string, context: RunContext): Promise<StepProbeResult | undefined> {
  const audit = await runQuery(getHostShell(context, node), dpkgAuditQuery);
  if (!wasDpkgBusyDuringAudit(audit)) return undefined;
  const holder = `another process that is installing ${listPackagesInDpkgAudit(audit).join(', ')}`;
  return { ...buildPackageLockWaitResult('dpkg', node, holder), afterMs: 60_000 };
}

/** Downloads the packages before anything changes. Failures are retried, because a mirror may be down for a moment. */
export const downloadMachinePackagesHandler = withStepTraits(
  { ...propertiesByStepKind.fetch, awaited: 'the packages to download' },
  {
    run: ({ machine, set }, _memo, context) =>
      startSystemdJob(
        getHostShell(context, machine),
        downloadUnitName(context.state().run),
        withAptPins(distUpgradeArgv('download-only', set?.chosen), set?.pins),
      ),
    probe: async ({ machine }, _memo, context) => {
      const [hostShell, unit] = [getHostShell(context, machine), downloadUnitName(context.state().run)];
      const job = await pollSystemdJob(hostShell, unit, context);
      if (job.kind === 'working') return buildJobStillRunningResult(unit, machine);
      if (job.kind === 'succeeded') await readDownloadedChangelogs(machine, context);
      if (job.kind !== 'absent') await removeSystemdJob(hostShell, unit, job.kind);
      if (job.kind === 'succeeded') return { yes: true };
      if (job.kind === 'absent')
        return (await waitForBusyDpkg(machine, context)) ?? { yes: false, evidence: `${unit} is not running on ${machine}`, again: true };
      if (job.failure.kind === 'locked')
        return (await waitForBusyDpkg(machine, context)) ?? buildPackageLockRetryResult('apt', machine, job.failure.by);
      return { yes: false, evidence: job.cause, again: true, afterMs: 60_000 };
    },
    onTimeout: createPauseOnTimeoutHandler(
      'fetch.failed',
      (node) => `the packages for ${node} could not be downloaded, so nothing was changed`,
      (_node, retry) => rich`run ${cmd`apt-get --download-only dist-upgrade`} on the machine and fix any errors; then: ${retry}`,
    ),
  },
);

const aptFailureCodes: readonly PauseCode[] = ['upgrade.failed', 'upgrade.incomplete'];

/** Returns whether apt failed before dpkg changed anything, for example because of a full disk, a lock or a mirror. */
async function isUntouched({ machine, set = emptyPackageSet }: MachineStep, context: RunContext): Promise<boolean> {
  const { audit, installed } = await runQueries(getHostShell(context, machine), {
    audit: dpkgAuditQuery,
    installed: installedPackagesQuery,
  });
  if (!audit.known || !installed.known || audit.value !== '') return false;
  return set.changes.every(({ name, from }) => installed.value[stripArchitecture(name)] === from);
}

export const upgradeMachineHandler = withStepTraits(propertiesByStepKind.upgrade, {
  remember: (step, context) => aptUpgradeHandler.remember(withPackageSet(step), context),
  run: (step, memo, context) => aptUpgradeHandler.run(withPackageSet(step), memo, context),
  probe: async (step, memo, context) => {
    try {
      const result = await aptUpgradeHandler.probe(withPackageSet(step), memo, context);
      // An attempt that has met a lock has its own reason, and leaves nothing to roll back.
      const isBlocked = 'again' in result && result.reason !== undefined && (await isUntouched(step, context));
      return isBlocked ? { ...result, timeoutCode: 'check.blocked' } : result;
    } catch (error) {
      if (!(error instanceof PauseError) || !aptFailureCodes.includes(error.code) || !(await isUntouched(step, context))) throw error;
      throw new PauseError('check.blocked', error.draft);
    }
  },
  onTimeout: (step, ...failure) => aptUpgradeHandler.onTimeout(withPackageSet(step), ...failure),
});

export const cleanUpMachineHandler = withStepTraits(
  propertiesByStepKind['clean-up'],
  createPackageCleanUpHandler('machine', (_step: MachineStep, { runtime }) => getGuestCleanUpMode(runtime.config)),
);
