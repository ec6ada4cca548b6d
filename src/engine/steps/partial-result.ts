/** Journals how far an unfinished step has got when the run gives up on it, so that no report has to guess. */
import type { Step } from '../../model/plan/step.ts';
import type { RunContext } from '../context/run-context.ts';
import { runOrReturnSkipReason } from '../errors/failures.ts';
import { findStepHandler } from '../waiting/step-timeouts-and-attempts.ts';

/** Records nothing if the machine cannot be read. Reports then say that the step may have been partly done. */
export async function recordPartialResult(step: Step, context: RunContext): Promise<void> {
  const stepState = context.state().steps.get(step.id);
  if (stepState?.status !== 'in-flight' || stepState.held === 'until-acting' || stepState.installed !== undefined) return;
  const handler = findStepHandler(step, context.runtime.stages)?.handler;
  const result = await runOrReturnSkipReason(step.machine, context.runtime, () =>
    handler?.readPartialResult?.(step, stepState.remembered, context),
  );
  if (result !== undefined && 'effect' in result) await context.record({ type: 'step.abandoned', step: step.id, ...result });
}
