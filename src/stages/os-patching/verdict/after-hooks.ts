/**
 * Verifies a machine in two passes if its "before" hooks have stopped something. The "after" hooks wait for the first pass, so that a load
 * balancer gets no broken guest. The second pass covers what they start again. Both are one step, so the snapshot outlasts them.
 */
import type { RunContext } from '../../../engine/context/run-context.ts';
import { runAfterHooks } from '../../../engine/hooks/run-hooks.ts';
import { hasMachineUndoStarted } from '../../../engine/machines/turn-outcome.ts';
import { hasUpdateCommandFailed, listRejectedInstallNotes } from '../../../engine/turns/remaining-work.ts';
import { isStepOfKind } from '../../../engine/turns/turn-progress.ts';
import { weighLoss } from '../../../gates/machine-health/blame.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { HealthComparison } from '../health/compare-health.ts';
import {
  findBaselineBeforeHooks,
  getBaselineUnderHooks,
  getRecordedLists,
  type MachineHealthBaseline,
} from '../health/recorded-baseline.ts';
import { getVerificationProgress } from './progress.ts';
import type { HealthVerdict } from './verdict.ts';

export function getBaselineOfPass(step: MachineStep, context: RunContext): MachineHealthBaseline {
  const isFirst = getVerificationProgress(step, context).afterHooks === undefined;
  return isFirst ? getBaselineUnderHooks(step, context.state()) : getRecordedLists(step, context);
}

export function isSecondPassDue(step: MachineStep, { result }: HealthVerdict, context: RunContext): boolean {
  if (!isStepOfKind(step, 'prove') || (result !== 'healthy' && result !== 'doubtful')) return false;
  return getVerificationProgress(step, context).afterHooks === undefined && findBaselineBeforeHooks(step, context.state()) !== undefined;
}

/** Runs the machine's own "after" hooks. A failed hook stays due, so the end of the turn retries it and reports it. */
export async function beginSecondPass(step: MachineStep, context: RunContext): Promise<void> {
  const { machine } = step;
  const state = context.state();
  const isUndone = hasMachineUndoStarted(machine, context) && state.guestRollback === undefined;
  const hasFailed = isUndone || hasUpdateCommandFailed(step, state) || listRejectedInstallNotes(machine, state).length > 0;
  const outcome = hasFailed ? 'failed' : 'success';
  const failures = await runAfterHooks(({ title, turn }) => (title === machine && turn === machine ? outcome : undefined), context);
  const progress = getVerificationProgress(step, context);
  progress.afterHooks = failures.length === 0 ? 'succeeded' : 'failed';
  progress.uncountedMs = context.runtime.ports.clock.elapsed() - progress.beganMs;
  progress.verdict = undefined;
  delete progress.firstAskedAtMs;
}

/** A failed hook may never have tried to start the application. Only a unit that has failed then speaks against the update. */
export function excuseByFailedHook(comparison: HealthComparison): HealthComparison {
  const { losses, regressions, doubts } = comparison;
  if (losses.some((loss) => loss.kind === 'failure' && weighLoss(loss) === 'broken')) return comparison;
  return { ...comparison, regressions: [], doubts: [...regressions, ...doubts], losses: losses.map(() => ({ kind: 'unexplained' })) };
}
