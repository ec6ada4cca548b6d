/**
 * These steps refresh and upgrade a machine that uses dnf or apk. Success is judged by the installed versions instead of the exit code.
 * When a package script fails, dnf still installs the package, but whether it exits with 0 depends on the dnf release.
 */
import { packageListRefreshUnitName, upgradeUnitName } from '../../../clients/linux/unit-names.ts';
import { trackSecurityFixes } from '../../../engine/cves/unused-fixes.ts';
import { listSecurityFixes } from '../../../model/cves/security-fixes.ts';
import { emptyPackageSet, isPackageSubset, revisePackageSet } from '../../../model/packages/package-set.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { propertiesByStepKind } from '../../../model/plan/step-traits.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { createPauseOnTimeoutHandler, type MachineStepHandler } from '../../../engine/steps/step-handler.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/steps/transient-errors.ts';
import { saveProgramLog } from '../../../engine/journal/program-logs.ts';
import { prepareInstallation, reportRejectedInstalls } from '../../debian/rejected-installs.ts';
import { buildMachineLogFileName, buildJobStillRunningResult } from '../../debian/systemd-job.ts';
import { readPendingNonAptPackages, type NonAptDistribution } from '../non-apt-systems.ts';
import { defineMachineStep } from './define-step.ts';
import { admitChangedPackages } from '../../debian/upgrade.ts';
import { replaceWithheldChanges } from '../../../model/packages/withheld.ts';
import { buildUpgradeSuccess } from '../../debian/verify-upgrade.ts';
import { formatRunFileLocation } from '../../../model/run/run-files.ts';

const databaseLockedPattern = /Unable to lock database|Waiting for process with pid/;

export function createNonAptRefreshHandler({ tool, jobs, refreshArgv }: NonAptDistribution): MachineStepHandler {
  return defineMachineStep(
    { ...propertiesByStepKind.refresh, awaited: refreshArgv.join(' ') },
    {
      run: ({ node }, _memo, context) =>
        jobs.start(getHostShell(context, node), packageListRefreshUnitName(context.state().run), refreshArgv),
      probe: async ({ node }, _memo, context) => {
        const [hostShell, unit] = [getHostShell(context, node), packageListRefreshUnitName(context.state().run)];
        const job = await jobs.state(hostShell, unit);
        if (job.kind === 'absent') return { yes: false, evidence: `${tool} is not running on ${node}`, again: true };
        if (job.kind === 'working') return buildJobStillRunningResult(unit, node);
        await jobs.drop(hostShell, unit, job.kind);
        if (job.kind === 'succeeded') return { yes: true };
        if (databaseLockedPattern.test(job.log)) return { yes: false, evidence: job.cause, again: true, afterMs: 60_000 };
        throw new PauseError('refresh.failed', {
          headline: `${refreshArgv.join(' ')} failed on ${node}`,
          evidence: job.cause,
          advice: (retry) => `fix the package repositories on the machine; then: ${retry}`,
        });
      },
      onTimeout: createPauseOnTimeoutHandler(
        'refresh.failed',
        (node) => `the package lists of ${node} could not be refreshed`,
        `on the machine: ${refreshArgv.join(' ')}`,
      ),
    },
  );
}

export function createNonAptUpgradeHandler(system: NonAptDistribution): MachineStepHandler {
  const { tool, jobs, installedQuery } = system;
  const readPending = async ({ node, set = emptyPackageSet }: MachineStep, context: RunContext) => {
    return unwrapQueryResultOrThrow(await readPendingNonAptPackages(system, set, getHostShell(context, node)));
  };
  return defineMachineStep(
    { ...propertiesByStepKind.upgrade, awaited: `${tool} upgrade to finish` },
    {
      remember: ({ node }, context) => prepareInstallation(node, installedQuery, context),
      run: async (step, _memo, context) => {
        const { node, set = emptyPackageSet } = step;
        const [hostShell, unit] = [getHostShell(context, node), upgradeUnitName(context.state().run)];
        if ((await jobs.state(hostShell, unit)).kind === 'working') return;
        const pending = await readPending(step, context);
        // If the plan selects only some packages, others are expected to remain pending.
        if (set.chosen === undefined && !isPackageSubset(pending, set)) await admitChangedPackages({ node, set }, pending, context);
        const changes = replaceWithheldChanges(set.changes, pending);
        // The plan does not know the fixes among updates that have appeared since.
        await trackSecurityFixes(context.runtime.ports.store, node, listSecurityFixes(pending.changes));
        // If dnf is given no packages, it upgrades everything.
        if (changes.length === 0 && set.changes.length > 0) return;
        await jobs.start(hostShell, unit, system.upgradeArgv({ ...set, changes, withheld: pending.withheld ?? [] }));
      },
      probe: async (step, baseline, context) => {
        const { node, set = emptyPackageSet } = step;
        const [hostShell, unit] = [getHostShell(context, node), upgradeUnitName(context.state().run)];
        const job = await jobs.state(hostShell, unit);
        if (job.kind === 'working') return buildJobStillRunningResult(unit, node);
        if (job.kind === 'failed') await saveProgramLog(buildMachineLogFileName('upgrade', node), job.log, context);
        const now = await readPending(step, context);
        const wanted = replaceWithheldChanges(set.changes, now);
        const pending = new Set(now.changes.map(({ name, to }) => `${name}=${to}`));
        const remaining = wanted.filter(({ name, to }) => pending.has(`${name}=${to}`)).map(({ name }) => name);
        if (job.kind !== 'absent') await jobs.drop(hostShell, unit, job.kind);
        if (remaining.length === 0) {
          if (job.kind === 'failed')
            await context.record({
              type: 'warned',
              subject: node,
              headline: `all packages were installed, but ${tool} reported an error: ${job.cause}`,
              advice: `see ${formatRunFileLocation(context.state(), buildMachineLogFileName('upgrade', node))}`,
            });
          await reportRejectedInstalls({ ...step, set }, { pins: now.pins, installedQuery }, baseline, context);
          const isAsPlanned = set.changes.every((change) => wanted.includes(change));
          return buildUpgradeSuccess(set, isAsPlanned ? set : revisePackageSet(set, { ...now, changes: wanted, removals: set.removals }));
        }
        const isUntouched = remaining.length === wanted.length;
        if (job.kind === 'absent')
          return { yes: false, evidence: `not installed: ${remaining.join(', ')}`, again: true, hadNoEffect: isUntouched };
        if (job.kind === 'failed' && databaseLockedPattern.test(job.log))
          return { yes: false, evidence: job.cause, again: true, afterMs: 60_000 };
        // If nothing was installed, for example because of a mirror, a lock or a full disk, there is nothing to roll back.
        throw new PauseError(isUntouched ? 'check.blocked' : job.kind === 'failed' ? 'upgrade.failed' : 'upgrade.incomplete', {
          headline: `${tool} did not install ${remaining.join(', ')} on ${node}`,
          evidence: job.kind === 'failed' ? job.cause : 'no error was reported',
          advice:
            now.withheld === undefined
              ? `on the machine: ${tool} upgrade`
              : `${tool} cannot install an update that needs a rejected version; reject such updates too, or lift the rejection: proxroll reject`,
        });
      },
      onTimeout: createPauseOnTimeoutHandler(
        'upgrade.deadline',
        (node, inTime) => `the upgrade of ${node} did not finish${inTime}`,
        (_node, retry) => `the upgrade is still running; wait for it to finish, then: ${retry}`,
      ),
      onAttemptsExhausted: createPauseOnTimeoutHandler(
        'upgrade.deadline',
        (node) => `the upgrade of ${node} did not finish`,
        (_node, retry) => `fix the cause, then: ${retry}`,
      ),
    },
  );
}
