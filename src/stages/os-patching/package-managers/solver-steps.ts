/**
 * These steps refresh and upgrade a machine whose package manager has no pins. The installed versions show success, not the exit code.
 * When a package script fails, dnf still installs the package, but whether it exits with 0 depends on the dnf release.
 */
import { packageListRefreshUnitName, upgradeUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import { trackSecurityFixes } from '../../../engine/cves/unused-fixes.ts';
import { listSecurityFixes } from '../../../model/cves/security-fixes.ts';
import {
  emptyPackageSet,
  isEmptyPackageSet,
  isPackageSubset,
  revisePackageSet,
  type PackageChange,
} from '../../../model/packages/package-set.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { propertiesByStepKind } from '../../../model/plan/step-traits.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { saveProgramLog } from '../../../engine/stored-runs/program-logs.ts';
import { prepareInstallation, reportRejectedInstalls } from '../../debian/rejected-installs.ts';
import { buildMachineLogFileName, buildJobStillRunningResult, buildPackageLockRetryResult } from '../../debian/systemd-job.ts';
import { runQuery } from '../../../clients/core/query.ts';
import type { InstalledVersion } from '../../../model/rejected-versions/rejected-installs.ts';
import { admitChangedPackages } from '../../debian/upgrade.ts';
import { replaceWithheldChanges } from '../../../model/packages/withheld.ts';
import { buildUpgradeSuccess } from '../../debian/verify-upgrade.ts';
import { formatRunFileLocation } from '../../../model/run/run-files.ts';
import { findLockHolder } from '../clients/lock-holder.ts';
import { withStepTraits } from './driver.ts';
import { buildUpgradeRequest } from './solver-withholding.ts';
import { readPendingNonAptPackages, type SolverPackageManager } from './solver.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { adviseOnEndedRelease } from '../../../engine/inventory/ended-release.ts';

/** Unlike apt, these programs do not wait for a lock. The delay lets another upgrade end before the attempts are used up. */
const lockRetryMs = 3 * 60_000;

async function checkForLock(system: SolverPackageManager, log: string, node: string, context: RunContext) {
  if (!system.lockedPattern.test(log)) return undefined;
  const holder = await findLockHolder(system.name, log, getHostShell(context, node));
  return { ...buildPackageLockRetryResult(system.name, node, holder), afterMs: lockRetryMs };
}

export function createNonAptRefreshHandler(system: SolverPackageManager): MachineStepHandler {
  const { name: tool, jobs, refreshArgv } = system;
  return withStepTraits(
    { ...propertiesByStepKind.refresh, awaited: refreshArgv.join(' ') },
    {
      run: ({ machine }, _memo, context) =>
        jobs.start(getHostShell(context, machine), packageListRefreshUnitName(context.state().run), refreshArgv),
      probe: async ({ machine }, _memo, context) => {
        const [hostShell, unit] = [getHostShell(context, machine), packageListRefreshUnitName(context.state().run)];
        const job = await jobs.state(hostShell, unit);
        if (job.kind === 'absent') return { yes: false, evidence: `${tool} is not running on ${machine}`, again: true };
        if (job.kind === 'working') return buildJobStillRunningResult(unit, machine);
        await jobs.drop(hostShell, unit, job.kind);
        if (job.kind === 'succeeded') return { yes: true };
        const lock = await checkForLock(system, job.log, machine, context);
        if (lock !== undefined) return lock;
        const upgrade = await adviseOnEndedRelease(hostShell, job.log, context.runtime.ports);
        throw new PauseError('refresh.failed', {
          headline: `${refreshArgv.join(' ')} failed on ${machine}`,
          evidence: job.cause,
          advice: (retry) => rich`${upgrade ?? 'fix the package repositories on the machine'}; then: ${retry}`,
        });
      },
      onTimeout: createPauseOnTimeoutHandler(
        'refresh.failed',
        (node) => `the package lists of ${node} could not be refreshed`,
        rich`on the machine: ${cmd`${refreshArgv.join(' ')}`}`,
      ),
    },
  );
}

/** An update is also no longer pending if somebody has locked its package since the plan was made. */
function omitUnchangedPackages(changes: readonly PackageChange[], installed: readonly InstalledVersion[]): readonly PackageChange[] {
  return changes.filter(({ name, from, to }) => {
    const versions = installed.flatMap((one) => (one.name === name ? one.version : []));
    return versions.includes(to) || (versions.length > 0 && versions.every((version) => version !== from));
  });
}

export function createNonAptUpgradeHandler(system: SolverPackageManager): MachineStepHandler {
  const { name: tool, jobs, installedQuery } = system;
  const readPending = async ({ machine, set = emptyPackageSet }: MachineStep, context: RunContext) => {
    return unwrapQueryResultOrThrow(await readPendingNonAptPackages(system, set, getHostShell(context, machine)));
  };
  return withStepTraits(
    { ...propertiesByStepKind.upgrade, awaited: `${tool} upgrade to finish` },
    {
      remember: ({ machine }, context) => prepareInstallation(machine, installedQuery, context),
      run: async (step, _memo, context) => {
        const { machine, set = emptyPackageSet } = step;
        const [hostShell, unit] = [getHostShell(context, machine), upgradeUnitName(context.state().run)];
        if ((await jobs.state(hostShell, unit)).kind === 'working') return;
        const pending = await readPending(step, context);
        if (!isPackageSubset(pending, set)) await admitChangedPackages({ machine, set }, pending, context);
        // The plan does not know the fixes among updates that have appeared since.
        await trackSecurityFixes(context.runtime.ports.store, machine, listSecurityFixes(pending.changes));
        if (!isEmptyPackageSet(pending)) await jobs.start(hostShell, unit, system.upgradeArgv(buildUpgradeRequest(pending)));
      },
      probe: async (step, baseline, context) => {
        const { machine, set = emptyPackageSet } = step;
        const [hostShell, unit] = [getHostShell(context, machine), upgradeUnitName(context.state().run)];
        const job = await jobs.state(hostShell, unit);
        if (job.kind === 'working') return buildJobStillRunningResult(unit, machine);
        if (job.kind === 'failed') await saveProgramLog(buildMachineLogFileName('upgrade', machine), job.log, context);
        const now = await readPending(step, context);
        const wanted = replaceWithheldChanges(set.changes, now);
        // A newer version may have appeared, so a package is also missing if it still has its old one.
        const remaining = wanted
          .filter(({ name, from, to }) => now.changes.some((other) => other.name === name && (other.to === to || other.from === from)))
          .map(({ name }) => name);
        if (job.kind !== 'absent') await jobs.drop(hostShell, unit, job.kind);
        if (remaining.length === 0) {
          if (job.kind === 'failed')
            await context.record({
              type: 'warned',
              subject: machine,
              headline: `all packages were installed, but ${tool} reported an error: ${job.cause}`,
              advice: `see ${formatRunFileLocation(context.state(), buildMachineLogFileName('upgrade', machine))}`,
            });
          await reportRejectedInstalls({ ...step, set }, { pins: now.pins, installedQuery }, baseline, context);
          const changes = omitUnchangedPackages(wanted, await runQuery(hostShell, installedQuery));
          const isAsPlanned = set.changes.every((change) => changes.includes(change));
          const { chosen: _, ...withholding } = now;
          return buildUpgradeSuccess(set, isAsPlanned ? set : revisePackageSet(set, { ...withholding, changes, removals: set.removals }));
        }
        const isUntouched = remaining.length === wanted.length;
        if (job.kind === 'absent')
          return { yes: false, evidence: `not installed: ${remaining.join(', ')}`, again: true, hadNoEffect: isUntouched };
        const lock = job.kind === 'failed' ? await checkForLock(system, job.log, machine, context) : undefined;
        if (lock !== undefined) return isUntouched ? { ...lock, timeoutCode: 'check.blocked' } : lock;
        // If nothing was installed, for example because of a mirror, a lock or a full disk, there is nothing to roll back.
        throw new PauseError(isUntouched ? 'check.blocked' : job.kind === 'failed' ? 'upgrade.failed' : 'upgrade.incomplete', {
          headline: `${tool} did not install ${remaining.join(', ')} on ${machine}`,
          evidence: job.kind === 'failed' ? job.cause : 'no error was reported',
          advice: rich`on the machine: ${cmd`${tool} upgrade`}${now.withheld === undefined ? '' : ', without the versions that proxroll reject lists'}`,
        });
      },
      onTimeout: createPauseOnTimeoutHandler(
        'upgrade.deadline',
        (node, inTime) => `the upgrade of ${node} did not finish${inTime}`,
        (_node, retry) => rich`the upgrade is still running; wait for it to finish, then: ${retry}`,
      ),
      onAttemptsExhausted: createPauseOnTimeoutHandler(
        'upgrade.deadline',
        (node) => `the upgrade of ${node} did not finish`,
        (_node, retry) => rich`fix the cause, then: ${retry}`,
      ),
    },
  );
}
