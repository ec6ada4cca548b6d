/** Verifies an update whose code has first run after its turn, against the baseline of that turn. This changes nothing. */
import { getHostShell, type RunContext } from '../../engine/context/run-context.ts';
import { waitUntil, type PollResult } from '../../engine/waiting/wait.ts';
import { deservesWholeDeadline } from '../../gates/machine-health/blame.ts';
import { listCrashing } from '../../gates/machine-health/crash-loops.ts';
import { omitRemovedItems } from '../../gates/machine-health/removed-on-purpose.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { compareHealth } from '../../stages/os-patching/health/compare-health.ts';
import { observeMachine, observeStartup } from '../../stages/os-patching/health/observe-machine.ts';
import { readHealth } from '../../stages/os-patching/health/read-baseline.ts';
import { getRecordedLists, type MachineHealthBaseline } from '../../stages/os-patching/health/recorded-baseline.ts';
import { advanceVerdict, maxOvertimeMs, type HealthVerdict } from '../../stages/os-patching/verdict/verdict.ts';
import { getExtraChecks, inspectPatchedMachine, listCrashingSinceTurn, type DamageInspection } from './inspect-damage.ts';

export interface LateFinding extends DamageInspection {
  readonly verdict: 'broken' | 'doubtful';
}

/** This is shorter than a turn's deadline, because the start is usually hours ago and the refresh has to wait. */
const limitMs = 3 * 60_000;

/** Returns true if the machine has booted since the turn, or if something that was started again has failed. */
export async function hasStartedSinceTurn(step: MachineStep, context: RunContext): Promise<boolean> {
  const before = getRecordedLists(step, context);
  const observation = await observeMachine(getHostShell(context, step.machine), before);
  const [earlierStart, start] = [before['start']?.[0], observation.lists['start']?.[0]];
  if (earlierStart !== undefined && start !== undefined && earlierStart !== start) return true;
  return compareHealth(before, observation).losses.some((loss) => loss.kind === 'failure' && loss.history.wasRestarted);
}

/** What is merely stopped or removed is only a doubt, because the administrator may have done that since the turn. */
export async function judgeFirstStart(step: MachineStep, context: RunContext): Promise<LateFinding> {
  const first = await inspectPatchedMachine(step, 'now', context, 'first-start');
  if (first.regressions.length === 0) return { ...first, verdict: 'doubtful' };
  const damage = await watchForDamage(step, omitRemovedItems(getRecordedLists(step, context), first.removedByRun ?? []), context);
  if (damage.length > 0) return { regressions: damage, verdict: 'broken' };
  // The machine may have been starting at the first inspection.
  return { ...(await inspectPatchedMachine(step, 'now', context, 'first-start')), verdict: 'doubtful' };
}

/** Returns the evidence that the machine is broken, once the verdict is final. */
function watchForDamage(step: MachineStep, baseline: MachineHealthBaseline, context: RunContext): Promise<readonly string[]> {
  let verdict: HealthVerdict | undefined;
  const poll = async (atMs: number): Promise<PollResult<readonly string[]>> => {
    const { comparison } = await readHealth(step, baseline, 'first-start', context, getExtraChecks(step));
    verdict = advanceVerdict(verdict, { atMs, comparison, startup: await observeStartup(getHostShell(context, step.machine)) }, limitMs);
    if (!['healthy', 'doubtful', 'broken'].includes(verdict.result)) return { waitingFor: 'its services to settle', onTimeout: () => [] };
    const isOnlyStopped = deservesWholeDeadline(comparison.losses) && listCrashing(verdict.crashes, atMs).length === 0;
    return { value: verdict.result === 'broken' && !isOnlyStopped ? verdict.evidence : listCrashingSinceTurn(comparison, step, context) };
  };
  return waitUntil({ purpose: 'report', timeoutMs: limitMs + maxOvertimeMs, pollMs: 5000, poll }, context);
}
