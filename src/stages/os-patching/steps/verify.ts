/** Records what is running on a machine before anything changes, and verifies afterwards that it is all running again. */
import { runQuery } from '../../../clients/core/query.ts';
import { assessMachineDowntime } from '../../../gates/disruption/disruption.ts';
import type { PoolFault } from '../../../gates/storage/pool-fault.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { formatShortList, pluralize } from '../../../model/text/format.ts';
import { PauseError, type PauseReason } from '../../../model/run/pause.ts';
import { getStepStageName, type MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type StepProbeResult, type MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { isTransientError } from '../../../engine/errors/transient-errors.ts';
import { getMachinePatchSteps } from '../../../engine/turns/turn-steps.ts';
import { getConfiguredServiceChecks, readAlternativeDnsServers, isDnsServer } from '../health/service-probes.ts';
import { defineMachineStep, getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { type StageSpecificHealthChecks, noExtraChecks, readBaseline, readHealth } from '../health/read-baseline.ts';
import { getRecordedLists, type MachineHealthBaseline } from '../health/recorded-baseline.ts';
import { listHealthProblems } from '../health/compare-health.ts';
import { warnOfEarlierDamage } from '../health/earlier-damage.ts';
import { observeStartup } from '../health/observe-machine.ts';
import { isLongWait, stableForMs } from '../verdict/startup-grace-period.ts';
import { advanceVerdict, maxOvertimeMs, type HealthVerdict } from '../verdict/verdict.ts';
import { getWatchPollMs } from '../verdict/poll-interval.ts';
import { guestSnapshotStateQuery } from '../clients/guest-snapshots.ts';
import { addWorseReplies, askAgainAfterMs, isReadyForQuestions } from '../verdict/reply-verdict.ts';
import { readWorseReplies } from '../health/server-replies.ts';
import { readGuestPoolFault, readPoolFaultOfStep } from '../storage/host-fault.ts';
import { isStepOfKind } from '../../../engine/turns/turn-progress.ts';
import { findDoubt } from '../../../engine/turns/remaining-work.ts';
import { formatDoubtAdvice } from '../../../model/records/open-problems.ts';
import { beginSecondPass, excuseByFailedHook, getBaselineOfPass, isSecondPassDue } from '../verdict/after-hooks.ts';
import { getVerificationProgress } from '../verdict/progress.ts';
import { waitForGuestLockInProbe } from '../guest-tasks/guest-lock.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { isLastChanceForRollback } from '../rollback/rollback-facts.ts';
import { hasMachineUndoStarted } from '../../../engine/machines/turn-outcome.ts';
import { rejectVersionsOfFailedUpgrade } from '../rollback/reject-versions.ts';
import { limitWaitForNameServer } from '../health/silent-name-servers.ts';
import { buildWaveName } from '../../../engine/journal/turn-waves.ts';
import { listSharesMissedAtStart, mountMissedShares } from '../../../engine/health/missed-shares.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';
import { maxBootWaitMs } from '../../../engine/health/start-workloads.ts';
import { startInterruptedWorkloads } from '../health/interrupted-workloads.ts';

/** Creates the steps that record what runs on a machine before patching and check that the same things run afterwards. */
export function createHealthComparisonStepHandlers(
  extra = noExtraChecks,
): Readonly<Record<'prelook' | 'look' | 'precheck' | 'prove', MachineStepHandler>> {
  return {
    prelook: createBaselineBeforeHooksHandler(extra),
    look: createRecordBaselineHandler(extra),
    precheck: compareWithBaseline(extra, finishTurnNow),
    prove: compareWithBaseline(extra, concludeTurn),
  };
}

/**
 * Returns the guest's Proxmox lock, such as `backup`, if it has one.
 *
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
async function readGuestLock(step: MachineStep, context: RunContext): Promise<string | undefined> {
  if (step.guest === undefined) return undefined;
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  return (await runQuery(hostShell, guestSnapshotStateQuery(hostShell.host.name, guest))).lock;
}

const createBaselineBeforeHooksHandler = (extra: StageSpecificHealthChecks): MachineStepHandler => ({
  ...createRecordBaselineHandler(extra),
  probe: () => Promise.resolve({ yes: true }),
});

/** Creates the step that records the baseline. The step then waits until the guest is not locked, for example by a backup. */
const createRecordBaselineHandler = (extra: StageSpecificHealthChecks) =>
  defineMachineStep(
    {
      deadlineKeys: ['drain'],
      attempts: 'other',
      awaited: 'other tasks on the guest to finish',
      onlyWaits: true,
      usuallyS: 5,
      work: 'settings of the cluster',
    },
    {
      remember: (step, context) => readBaseline(step, context, extra),
      run: () => Promise.resolve(),
      probe: async (step, before: MachineHealthBaseline, context) => {
        const { services = [], ports = [], containers = [], addresses = [] } = before;
        const lock = await readGuestLock(step, context);
        if (lock !== undefined) return { yes: false, evidence: `${step.machine} is locked (${lock})` };
        // Before a DNS server is upgraded, another name server must be responding, because the upgrade may restart the DNS service.
        const verdict = assessMachineDowntime(isDnsServer({ ports }) ? [await readAlternativeDnsServers(addresses, context)] : []);
        if (verdict.kind !== 'proceed') {
          limitWaitForNameServer(step.machine, verdict, context);
          return { yes: false, evidence: verdict.why };
        }
        const { answers = [] } = getRecordedLists(step, context);
        const failing = getConfiguredServiceChecks(step, context).filter(({ name }) => !answers.includes(name));
        for (const { name } of failing)
          await context.record({
            type: 'warned',
            subject: step.machine,
            headline: `the check ${name} was already failing before the upgrade`,
            advice: 'check the service, or correct the check in the configuration',
          });
        const also = containers.length === 0 ? '' : `, ${pluralize(containers.length, 'container')}`;
        return { yes: true, detail: `${pluralize(services.length, 'service')}, ${pluralize(ports.length, 'port')}${also}` };
      },
      pollMs: 2000,
      onTimeout: createPauseOnTimeoutHandler(
        'check.blocked',
        (node) => `${node} cannot be patched now`,
        (_node, retry) => rich`once that is resolved: ${retry}`,
      ),
    },
  );

/** Decides what happens to a machine that is broken or doubtful. */
type OnDifference = (step: MachineStep, verdict: HealthVerdict, context: RunContext) => Promise<StepProbeResult>;

const concludeTurn: OnDifference = (step, verdict, context) =>
  (verdict.result === 'doubtful' ? recordDoubt : failTurn)(step, verdict, context);

/** The administrator may take the update back, and the next run must not repeat it then. */
async function rejectUpdateIfTakenBack(step: MachineStep, context: RunContext): Promise<void> {
  if (!hasMachineUndoStarted(step.machine, context)) await rejectVersionsOfFailedUpgrade(step, context, true);
}

const recordDoubt: OnDifference = async (step, { evidence }, context) => {
  if (!(await recordDoubtIfPoolHasFault(step, await readPoolFaultOfStep(step, context), context))) {
    await rejectUpdateIfTakenBack(step, context);
    await recordDoubtOnce(step, `it may not work as it did before: ${evidence.join('; ')}`, undefined, context);
  }
  return { yes: true, detail: 'doubtful' };
};

/** Services keep running on a disk that refuses writes, so a guest on such a storage keeps its copy whatever the comparison says. */
async function recordDoubtIfPoolHasFault(step: MachineStep, fault: PoolFault | undefined, context: RunContext): Promise<boolean> {
  if (fault !== undefined) await recordDoubtOnce(step, `it may have lost writes, because ${fault.why}`, fault, context);
  return fault !== undefined;
}

async function recordDoubtOnce(
  { machine, guest }: MachineStep,
  headline: string,
  fault: PoolFault | undefined,
  context: RunContext,
): Promise<void> {
  const advice = rich`${fault === undefined ? '' : rich`${fault.remedy}; then `}${formatDoubtAdvice(`${guest?.vmid ?? machine}`)}`;
  if (findDoubt(machine, context.state()) === undefined)
    await context.record({
      type: 'warned',
      subject: machine,
      headline,
      advice,
      isDoubt: true,
      ...omitUndefined({ faultyPool: fault?.faultyPool }),
    });
}

/** `check.blocked` does not blame the update, so it causes no rollback. */
const failTurn: OnDifference = async (step, verdict, context) => {
  const code = verdict.regressions.length === 0 ? 'check.blocked' : 'rejoin.deadline';
  const reason = { ...describeRegression(step, verdict.evidence.join('; ')), symptoms: verdict.evidence };
  const advice = adviseOnShares(step.machine, verdict.lostShares, listSharesMissedAtStart(step.machine, context.state()));
  if (advice !== undefined) {
    await rejectUpdateIfTakenBack(step, context);
    throw new PauseError('check.blocked', { ...reason, advice: rich`${advice}; otherwise ${reason.advice}` });
  }
  if (verdict.settling.endedBy !== 'deadline') throw new PauseError(code, reason);
  const evidence = `${reason.evidence}; it was still starting after ${context.runtime.config.deadlines.rejoin} min`;
  throw new PauseError(code, { ...reason, evidence, advice: rich`if it is only slow, raise deadlines.rejoin; otherwise ${reason.advice}` });
};

/** A share that is missing, or was when the services started, would explain any damage. Returns `undefined` if there is none. */
function adviseOnShares(machine: string, lost: readonly string[], missedAtStart: readonly string[]): RichText | undefined {
  if (lost.length > 0) return rich`check that the server of ${formatShortList(lost)} answers, and run in ${machine}: ${cmd`mount -a`}`;
  return missedAtStart.length === 0 ? undefined : `restart what needs ${formatShortList(missedAtStart)}, which was mounted late`;
}

/**
 * Handles a guest that is unhealthy after its upgrade and whose restart was postponed until its node reboots. A restart may repair the
 * guest, so the guest's remaining steps, including the restart, run immediately.
 */
const finishTurnNow: OnDifference = async ({ machine }, { evidence }, context) => {
  await context.record({
    type: 'steps.planned',
    wave: buildWaveName('after', machine),
    steps: getMachinePatchSteps(machine, context.state()).rest,
  });
  return { yes: true, detail: `${evidence.join('; ')}, so the guest is restarted now instead of when its node reboots` };
};

const compareWithBaseline = (extra: StageSpecificHealthChecks, onDifference: OnDifference) =>
  defineMachineStep(
    {
      deadlineKeys: ['rejoin'],
      attempts: 'other',
      awaited: 'all services to come back',
      usuallyS: 45,
      work: 'waiting for healthy nodes',
    },
    {
      run: () => Promise.resolve(),
      probe: async (step, _memo, context) => {
        try {
          return await probeHealth(step, extra, onDifference, context);
        } catch (error) {
          const pending = isTransientError(error) ? await restartVerificationAfterLock(step, context) : undefined;
          if (pending === undefined) throw error;
          return pending;
        }
      },
      pollMs: 2000,
      onTimeout: (step, evidence) => ({ code: 'rejoin.deadline', reason: describeRegression(step, evidence) }),
    },
  );

/** Keeps the executor's timeout behind the verdict, so that a service that starts at the last moment is still seen to stay up. */
const verdictMarginMs = maxOvertimeMs + 3 * stableForMs;

async function probeHealth(
  step: MachineStep,
  extra: StageSpecificHealthChecks,
  onDifference: OnDifference,
  context: RunContext,
): Promise<StepProbeResult> {
  const { ports, config } = context.runtime;
  const progress = getVerificationProgress(step, context);
  const baseline = getBaselineOfPass(step, context);
  const { observation, comparison: found } = await readHealth(step, baseline, 'turn', context, extra);
  const comparison = progress.afterHooks === 'failed' ? excuseByFailedHook(found) : found;
  const isQuiet = listHealthProblems(comparison).length === 0 && (progress.verdict?.evidence.length ?? 0) === 0;
  const startup = isQuiet ? { isBooting: false, jobs: [] } : await observeStartup(getHostShell(context, step.machine));
  const hasRestarted = observation.lists['start']?.[0] !== baseline['start']?.[0];
  if (comparison.lostShares.length > 0 && hasRestarted && !startup.isBooting && progress.hasTriedMounts !== true)
    return mountSharesAndVerifyAgain(step, comparison.lostShares, context);
  const atMs = ports.clock.elapsed() - progress.beganMs - progress.uncountedMs;
  if (
    (!startup.isBooting || atMs >= maxBootWaitMs) &&
    (await startInterruptedWorkloads(step, baseline, { observation, comparison }, context))
  ) {
    progress.verdict = undefined;
    return { yes: false, evidence: 'starting what does not start at boot', alsoMs: progress.uncountedMs + verdictMarginMs };
  }
  const poll = { atMs, comparison, startup, isLastChance: isLastChanceForRollback(step, context) };
  const limitMs = minutesToMs(config.deadlines.rejoin);
  progress.verdict = advanceVerdict(progress.verdict, poll, limitMs);
  const worse = isReadyForQuestions(progress.verdict) ? await readWorseReplies(step, baseline, observation.lists, context) : [];
  const firstAskedAtMs = worse.length === 0 ? atMs : (progress.firstAskedAtMs ??= atMs);
  const verdict = addWorseReplies(progress.verdict, { evidence: worse, firstAskedAtMs, atMs }, limitMs);
  if (verdict.regressions.length > 0 || progress.regressions === undefined) progress.regressions = verdict.regressions;
  if (isSecondPassDue(step, verdict, context)) {
    await beginSecondPass(step, context);
    return { yes: false, evidence: 'checking what its hooks had stopped', alsoMs: progress.uncountedMs + verdictMarginMs };
  }
  if (verdict.evidence.length === 0) progress.portOwners.add(observation.portOwners);
  const evidence = verdict.evidence.join('; ') || 'all services are back; checking that they stay up';
  const alsoMs = progress.uncountedMs + verdictMarginMs;
  switch (verdict.result) {
    case 'starting':
      return { yes: false, evidence: `it is still starting: ${evidence}`, alsoMs };
    case 'watching':
      if (isLongWait(verdict.settling, atMs)) return { yes: false, evidence, alsoMs, afterMs: longWaitPollMs };
      if (worse.length > 0) return { yes: false, evidence, alsoMs, afterMs: askAgainAfterMs };
      return {
        yes: false,
        evidence,
        alsoMs,
        ...(verdict.evidence.length === 0 ? { afterMs: getWatchPollMs(verdict, progress.portOwners, atMs) } : {}),
      };
    case 'up':
      admitNextRestart(step, context);
      return { yes: false, evidence, alsoMs, afterMs: getWatchPollMs(verdict, progress.portOwners, atMs) };
    case 'doubtful':
      await warnOfNotAutostarted(step, comparison.notAutostarted, context);
      return (await restartVerificationAfterLock(step, context)) ?? onDifference(step, verdict, context);
    case 'broken':
      return (await restartVerificationAfterLock(step, context)) ?? onDifference(step, verdict, context);
    case 'healthy':
      if (isStepOfKind(step, 'prove')) await recordDoubtIfPoolHasFault(step, await readGuestPoolFault(step, context), context);
      await warnOfEarlierDamage(step, observation, context);
      await warnOfNotAutostarted(step, comparison.notAutostarted, context);
      return { yes: true, watchedMs: Math.round(atMs - verdict.settling.sinceMs - stableForMs) };
  }
}

async function mountSharesAndVerifyAgain(step: MachineStep, shares: readonly string[], context: RunContext): Promise<StepProbeResult> {
  const { clock } = context.runtime.ports;
  const [progress, beganMs] = [getVerificationProgress(step, context), clock.elapsed()];
  const connect = () => Promise.resolve(getHostShell(context, step.machine));
  await mountMissedShares(step.machine, [{ title: step.machine, shares, connect }], context);
  progress.hasTriedMounts = true;
  progress.uncountedMs += clock.elapsed() - beganMs;
  progress.verdict = undefined;
  return { yes: false, evidence: `it started without ${formatShortList(shares)}`, alsoMs: progress.uncountedMs + verdictMarginMs };
}

const longWaitPollMs = 15_000;

/** A backup or file server is back in service only after later steps, so only an ordinary guest admits the next restart early. */
function admitNextRestart(step: MachineStep, context: RunContext): void {
  if (getStepStageName(step) === 'guests') context.perRun.restartQueue?.markBackInService(step.machine);
}

/** A backup may freeze or stop its guest, so what is missing during a lock proves nothing. Returns `undefined` if there is no lock. */
async function restartVerificationAfterLock(step: MachineStep, context: RunContext): Promise<StepProbeResult | undefined> {
  const waitedMs = await waitForGuestLockInProbe(step, context);
  if (waitedMs === 0) return undefined;
  const progress = getVerificationProgress(step, context);
  progress.uncountedMs += waitedMs;
  progress.verdict = undefined;
  return { yes: false, evidence: 'the guest was locked, and is checked again', alsoMs: progress.uncountedMs + verdictMarginMs };
}

async function warnOfNotAutostarted({ machine }: MachineStep, gone: readonly string[], context: RunContext): Promise<void> {
  if (gone.length === 0) return;
  const headline = `some services or mounts did not come back after patching, but are not configured to start at boot: ${gone.join('; ')}`;
  await context.record({ type: 'warned', subject: machine, headline, advice: 'start them by hand if you need them' });
}

function describeRegression({ machine }: MachineStep, evidence: string): PauseReason {
  return {
    headline: `${machine} was patched, but is not working as it did before`,
    evidence,
    advice: rich`check the log on the machine: ${cmd`journalctl -b -e`}`,
  };
}
