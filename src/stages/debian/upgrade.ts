/** Runs `apt-get dist-upgrade` as a transient unit. Success is judged by the exit code, `dpkg --audit` and the installed versions. */
import type { HostShell } from '../../clients/core/command.ts';
import { readAhead } from '../../clients/core/read-ahead.ts';
import { unitStateQuery } from '../../clients/linux/systemd/systemd.ts';
import { distUpgradeArgv, downgradeArgv } from '../../clients/apt/apt-get.ts';
import { withAptStatusOutput } from './clients/apt-status.ts';
import { findFailedAptHook } from './clients/apt-warnings.ts';
import {
  wasDpkgBusyDuringAudit,
  formatDpkgAudit,
  dpkgAuditQuery,
  unmergedConffilesQuery,
  formatDpkgRepairCommands,
} from '../../clients/apt/dpkg.ts';
import { bootIdQuery, holdFilesQuery } from '../../clients/linux/host.ts';
import { clearPackageCache } from '../../clients/apt/package-state.ts';
import { runningPackageScriptsQuery } from '../../clients/linux/processes.ts';
import { optionalQuery, runQueries } from '../../clients/core/query.ts';
import { upgradeRepairUnitName, upgradeUnitName } from '../../clients/linux/systemd/unit-names.ts';
import { mayInstallOtherPackages } from '../../gates/approval/plan-revision.ts';
import { findReleaseUpgrades } from '../../gates/admission/release-upgrade.ts';
import { formatDuration } from '../../model/text/format.ts';
import {
  isPackageSubset,
  diffPackageSets,
  getPackageSetFingerprint,
  revisePackageSet,
  type PackageSet,
} from '../../model/packages/package-set.ts';
import { PauseError } from '../../model/run/pause.ts';
import { valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import { getHostShell, getStepElapsedMs, type RunContext } from '../../engine/context/run-context.ts';
import { formatInTime, type StepHandler } from '../../engine/context/step-handler.ts';
import { confirmStepNotHalted } from '../../engine/disruptions/step-permission.ts';
import { saveStepProgress } from '../../engine/stored-runs/progress.ts';
import { maxStepCacheAgeMs, SingleUseStepCache } from '../../engine/context/step-cache.ts';
import { admitRevisedPlan, getAdmittedPlan } from '../../engine/approval/admit-revision.ts';
import { learnSecurityFixes } from '../../engine/cves/learn-fixes.ts';
import { findOwnRestart } from '../../model/plan/planned-interruptions.ts';
import { reviseNodePlan } from '../../model/plan/revise-plan.ts';
import { unwrapQueryResultOrThrow } from '../../engine/errors/transient-errors.ts';
import { tolerateAptHookFailure, aptHookFailureAdvice } from './apt-outcome.ts';
import { assertMachineNotOnHold } from './machine-hold.ts';
import { removeDpkgRepairUnit, mayRepairDpkg, checkDpkgRepairJob, startDpkgRepair, listPackagesToReinstall } from './dpkg-repair.ts';
import {
  buildMachineLogFileName,
  removeSystemdJob,
  pollSystemdJob,
  hasSystemdJobJustEnded,
  readSystemdJobState,
  saveAptJobLog,
  buildPackageLockRetryResult,
  startSystemdJob,
  buildJobStillRunningResult,
  type SystemdJobState,
} from './systemd-job.ts';
import {
  type UpgradeTarget,
  type BeforeUpgrade,
  assertNotRebooted,
  verifyUpgrade,
  isApplied,
  formatInterruptionAdvice,
} from './verify-upgrade.ts';
import { readPendingPackages } from './pending-packages.ts';
import { readRejectionBaseline } from './rejected-installs.ts';
import { replaceWithheldChanges } from '../../model/packages/withheld.ts';
import { formatRunFileLocation } from '../../model/run/run-files.ts';
import { recordUpdatesLeftByApproval } from '../../engine/approval/approved-versions.ts';
import { listRemovalsWithoutSuccessor } from '../../model/packages/library-renames.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { listPlannedTurns, getTurnMachine } from '../../model/plan/plan.ts';

type UpgradeHandler = StepHandler<UpgradeTarget, BeforeUpgrade>;

/**
 * Creates the step handler that upgrades a machine with apt.
 *
 * @param getObservedBootId - Returns the boot ID that the machine had when its state was last read. Omit it if a reboot since then does not
 * matter.
 * @param onAptEnd - Called when apt has ended, before its result is verified.
 */
export const createAptUpgradeHandler = (
  getObservedBootId?: (machine: string, context: RunContext) => Promise<string>,
  onAptEnd?: (context: RunContext) => void,
): UpgradeHandler & Required<Pick<UpgradeHandler, 'remember'>> => ({
  remember: async (step, context) => {
    const { machine, wholeBefore } = step;
    const queries = { kept: optionalQuery(unmergedConffilesQuery), hold: holdFilesQuery(context.runtime.config.hold_paths) };
    const [{ kept, hold }, now] = await Promise.all([
      runQueries(getHostShell(context, machine), queries),
      readPreUpgradeState(step, context),
    ]);
    assertMachineNotOnHold(machine, hold, context);
    const { audit, pending } = preUpgradeStateCache.put(step.id, now, context);
    return {
      ...(await readRejectionBaseline({ shell: getHostShell(context, machine), pins: valueOrDefault(pending, step.set).pins })),
      ...(getObservedBootId === undefined ? {} : { bootId: await getObservedBootId(machine, context) }),
      whole: wholeBefore === true || (audit.known && audit.value === ''),
      keptConffiles: kept.known ? kept.value : [],
    };
  },
  run: async (step, remembered, context) => {
    const { machine, set } = step;
    const shell = getHostShell(context, machine);
    const { run } = context.state();
    const { clock } = context.runtime.ports;
    const beganMs = clock.elapsed();
    const { job, repair, bootId, audit, pending } = await preUpgradeStateCache.takeOrQuery(step.id, context, () =>
      readPreUpgradeState(step, context),
    );
    if (job.kind === 'working' || typeof repair === 'object') return;
    const boot = unwrapQueryResultOrThrow(bootId);
    const unfinished = unwrapQueryResultOrThrow(audit);
    // Another process is running dpkg. The step starts nothing and waits, which does not count as a failed attempt.
    if (wasDpkgBusyDuringAudit(unfinished)) return;
    if (unfinished !== '' && !mayRepairDpkg(step, remembered, unfinished, context.runtime.config.repair_dpkg))
      throw new PauseError('upgrade.failed', {
        headline: `dpkg on ${machine} has partially installed packages, so the upgrade cannot continue`,
        evidence: formatDpkgAudit(unfinished),
        advice: (retry) => rich`on ${machine}: ${formatDpkgRepairCommands(unfinished)}; then: ${retry}`,
      });
    if (unfinished !== '' && repair === 'none') return startDpkgRepair(machine, context);
    // The node may have rebooted since it was drained.
    assertNotRebooted(machine, remembered.bootId, boot, unfinished === '' ? 'its upgrade had not started' : 'its upgrade was interrupted');
    const now = unwrapQueryResultOrThrow(pending);
    if (!isPackageSubset(now, set)) await admitChangedPackages(step, now, context);
    await recordUpdatesLeftByApproval(machine, now, context);
    // This is the last moment at which apt knows what the updates fix. A restart that is certain activates every fix.
    if (!isRestartCertain(machine, context)) await learnSecurityFixes(shell, now, context.runtime.ports);
    const again = listPackagesToReinstall(unfinished, { ...set, changes: replaceWithheldChanges(set.changes, now) });
    // Packages that are already installed are not reinstalled.
    const remaining = now.chosen?.filter((word) => getPackageSetFingerprint(now).split(' ').includes(word));
    const argv =
      set.isDowngrade === true
        ? downgradeArgv('everything', remaining ?? [], again)
        : distUpgradeArgv('everything', again.length === 0 ? now.chosen : remaining, again);
    // Reading a slow guest again takes many seconds. An interrupted upgrade is completed in any case.
    const isDelayed = clock.elapsed() > beganMs + maxStepCacheAgeMs;
    if (isDelayed && unfinished === '' && repair === 'none') await confirmStepNotHalted(step.id, context);
    await startSystemdJob(shell, upgradeUnitName(run), withAptStatusOutput(argv, now.pins));
    if (repair === 'over') await removeDpkgRepairUnit(machine, context);
  },
  probe: async (step, remembered, context) => {
    const shell = getHostShell(context, step.machine);
    const unit = upgradeUnitName(context.state().run);
    const isOver = hasSystemdJobJustEnded(shell, unit, context);
    const afterwards = () => {
      clearPackageCache(shell);
      onAptEnd?.(context);
    };
    if (isOver) afterwards();
    const state = await pollSystemdJob(shell, unit, context, (progress) =>
      saveStepProgress(
        step.id,
        progress.count === undefined ? progress : { of: Math.max(step.set.changes.length, progress.count), ...progress },
        context,
      ),
    );
    switch (state.kind) {
      case 'working':
        return buildJobStillRunningResult(unit, step.machine, await describeSlowPackageScript(step, context));
      case 'absent': {
        // The job's unit does not exist, because it never started or the node has rebooted. The installed versions show whether the upgrade
        // happened.
        const repair = await checkDpkgRepairJob(step.machine, context);
        if (typeof repair === 'object') return repair;
        const found = await verifyUpgrade(step, remembered, context, repair === 'over' ? 'repaired' : 'absent');
        if (found.yes && repair === 'over') await removeDpkgRepairUnit(step.machine, context);
        return found;
      }
      case 'succeeded': {
        if (!isOver) afterwards();
        await saveAptJobLog(step.machine, unit, context, 'upgrade');
        const found = await verifyUpgrade(step, remembered, context, 'succeeded');
        await removeSystemdJob(shell, unit, 'succeeded');
        return found;
      }
      case 'failed': {
        await saveAptJobLog(step.machine, unit, context, 'upgrade');
        if (await tolerateAptHookFailure(step.machine, state.log, (installed) => isApplied(step.set, installed), context)) {
          if (!isOver) afterwards();
          const found = await verifyUpgrade(step, remembered, context, 'succeeded');
          await removeSystemdJob(shell, unit, 'failed');
          return found;
        }
        await removeSystemdJob(shell, unit, 'failed');
        if (state.failure.kind === 'locked') return buildPackageLockRetryResult('dpkg', step.machine, state.failure.by);
        if (state.killed && remembered.whole && context.runtime.config.repair_dpkg !== 'never')
          return {
            yes: false,
            evidence: `the upgrade of ${step.machine} was killed: ${state.cause}`,
            advice: formatInterruptionAdvice(step.machine),
            again: true,
          };
        // dpkg fails again in the same way as long as the cause is there.
        const fix =
          findFailedAptHook(state.log) === undefined
            ? `find and fix the cause, then on ${step.machine}:`
            : `on ${step.machine}: ${aptHookFailureAdvice};`;
        const log = formatRunFileLocation(context.state(), buildMachineLogFileName('upgrade', step.machine));
        throw new PauseError('upgrade.failed', {
          headline: `${step.set.isDowngrade === true ? 'the downgrade' : 'apt-get dist-upgrade'} failed on ${step.machine}`,
          evidence: state.cause,
          advice: (retry) => rich`${fix} ${formatDpkgRepairCommands('')}; the full log is ${log}; then: ${retry}`,
        });
      }
      default:
        return state satisfies never;
    }
  },
  onTimeout: ({ machine }, evidence, advice = `make ${machine} reachable again, using its console if necessary, then`, limit) => ({
    code: 'upgrade.deadline',
    reason: {
      headline: `the upgrade of ${machine} did not finish${formatInTime(limit)}`,
      evidence,
      advice: (retry) => rich`${advice}: ${retry}`,
    },
  }),
});

function isRestartCertain(machine: string, context: RunContext): boolean {
  const { plan } = context.state();
  // With `restart_for_fixes: all`, a node's plan also has a reboot that its security fixes may turn out not to need.
  const turns = context.runtime.config.restart_for_fixes === 'all' ? (plan?.machines ?? []) : listPlannedTurns(plan);
  return turns.some((turn) => getTurnMachine(turn) === machine && findOwnRestart(turn)?.certainty === 'certain');
}

/**
 * Handles packages that have appeared since the machine's steps were planned, and journals them for the report.
 *
 * @throws PauseError if the run may not install them.
 */
export async function admitChangedPackages(
  step: Pick<UpgradeTarget, 'machine' | 'set'>,
  now: PackageSet,
  context: RunContext,
): Promise<void> {
  await assertChangedPackagesAdmitted(step, now, context);
  const changes = now.changes.filter(({ name, to }) => !step.set.changes.some((planned) => planned.name === name && planned.to === to));
  await context.record({ type: 'packages.added', machine: step.machine, changes });
}

async function assertChangedPackagesAdmitted(
  { machine: title, set }: Pick<UpgradeTarget, 'machine' | 'set'>,
  now: PackageSet,
  context: RunContext,
): Promise<void> {
  const { added } = diffPackageSets(set, now);
  const needsChecks = needsPlanningChecks(set, now);
  if (!needsChecks && mayInstallOtherPackages(context.state(), context.runtime.config))
    return context.record({
      type: 'warned',
      subject: title,
      headline: `the available updates differ from the plan; added: ${added}`,
      advice: '',
      isPlanChange: true,
    });
  const { plan } = context.state();
  const machine = plan?.machines?.find((machinePlan) => machinePlan.machine === title);
  // A step keeps its original packages when the operator accepts further ones for its machine.
  if (!needsChecks && machine?.set !== undefined && isPackageSubset(now, machine.set)) return;
  // At this point only a node can pause the run. Any other machine fails, and the run continues without it.
  if (!needsChecks && plan?.nodePlans.some((nodePlan) => nodePlan.node === title) === true)
    return admitRevisedPlan(
      reviseNodePlan(getAdmittedPlan(context), title, (nodePlan) => ({ ...nodePlan, set: revisePackageSet(set, now) })),
      context,
    );
  throw new PauseError('plan.moved', {
    headline: `the pending updates on ${title} have changed since the plan was made`,
    evidence: `added: ${added}`,
    advice: rich`${machine === undefined ? rich`run ${cmd`proxroll cancel`}, then ` : ''}start a new run, which will include the current updates`,
  });
}

/** New removals and release upgrades are never accepted during a run, because they are only checked during planning. */
export function needsPlanningChecks(planned: PackageSet, now: PackageSet): boolean {
  return listRemovalsWithoutSuccessor(now).some((name) => !planned.removals.includes(name)) || findReleaseUpgrades(now).length > 0;
}

interface PreUpgradeState {
  readonly job: SystemdJobState;
  readonly repair: Awaited<ReturnType<typeof checkDpkgRepairJob>>;
  readonly bootId: QueryResult<string>;
  readonly audit: QueryResult<string>;
  readonly pending: QueryResult<PackageSet>;
}

const preUpgradeStateCache = new SingleUseStepCache<PreUpgradeState>();

async function readPreUpgradeState({ machine, set }: UpgradeTarget, context: RunContext): Promise<PreUpgradeState> {
  const shell = getHostShell(context, machine);
  const [jobs, pending] = await Promise.all([
    readJobsAndDpkg(shell, context),
    readPendingPackages(set, shell, context.runtime.ports.store),
  ]);
  return { ...jobs, pending };
}

async function readJobsAndDpkg(hostShell: HostShell, context: RunContext): Promise<Omit<PreUpgradeState, 'pending'>> {
  const { run } = context.state();
  const queries = { bootId: bootIdQuery, audit: dpkgAuditQuery };
  const shell = await readAhead(hostShell, [
    ...[upgradeUnitName(run), upgradeRepairUnitName(run)].map(unitStateQuery),
    ...Object.values(queries),
  ]);
  return {
    job: await readSystemdJobState(shell, upgradeUnitName(run)),
    repair: await checkDpkgRepairJob(hostShell.host.name, context, shell),
    ...(await runQueries(shell, queries)),
  };
}

/**
 * A package script is reported as slow only after this long, because some scripts, such as those that build kernel modules, take minutes.
 */
const slowScriptThresholdMs = 10 * 60_000;

/** Names the package script that a slow upgrade is waiting for. The script is only reported and never killed. */
async function describeSlowPackageScript({ id, machine }: UpgradeTarget, context: RunContext): Promise<string | undefined> {
  if (getStepElapsedMs({ id }, context) < slowScriptThresholdMs) return undefined;
  const { scripts } = await runQueries(getHostShell(context, machine), { scripts: optionalQuery(runningPackageScriptsQuery) });
  const [longest] = valueOrDefault(scripts, []);
  return longest === undefined ? undefined : `${longest.name} has been running on ${machine} for ${formatDuration(longest.forMs)}`;
}
