/** Undoing temporary changes when a run pauses or ends early. */
import { runQuery } from '../../clients/core/query.ts';
import { resetFailedUnit, proxrollUnitsQuery, stopUnit, unitStateQuery } from '../../clients/linux/systemd.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatUnrevertedChange, type TemporaryChange } from '../../model/run/temporary-change.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { Step } from '../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../run-context.ts';
import { clearControlRequest, ProcessStoppedError, sendControlRequest, readControlRequester } from './control-requests.ts';
import { isTransientError } from '../steps/transient-errors.ts';
import { executeStep } from '../steps/execute-step.ts';
import { toMachineFailure } from '../steps/failures.ts';
import { removeResumeMarker } from '../journal/stored-runs.ts';

/**
 * Undoes what can be undone and ends the run, `by` whom if known; its last entry names what is still in place.
 * @param refused why the admission gate refused the run, if nobody cancelled it
 * @throws ProcessStoppedError when this process is stopped meanwhile: the next one goes on
 */
export async function revertAndAbandonRun(context: RunContext, refused?: string): Promise<void> {
  const { store } = context.runtime.ports;
  const by = await readControlRequester(store);
  await sendControlRequest(store, 'cancel', by);
  await executeRevertSteps(context.runtime.stages.nodes.planRevertSteps(context.state().loans), context, true);
  await removeFinishedUnits(context);
  await context.record({
    type: 'run.abandoned',
    outstanding: context.state().loans.map(formatUnrevertedChange),
    ...omitUndefined({ by, refused }),
  });
  await clearControlRequest(store);
  await removeResumeMarker(store);
}

/** Ended transient units of this run would be in the way of the next one; those still at work are left to finish. */
async function removeFinishedUnits(context: RunContext): Promise<void> {
  const { run } = context.state();
  for (const node of context.getClusterState().nodes.filter((candidate) => candidate.host.answered)) {
    try {
      const on = getHostShell(context, node.name);
      for (const unit of (await runQuery(on, proxrollUnitsQuery)).filter((name) => name.includes(run))) {
        const { kind } = await runQuery(on, unitStateQuery(unit));
        if (kind === 'succeeded') await stopUnit(on, unit);
        if (kind === 'failed') await resetFailedUnit(on, unit);
      }
    } catch (error) {
      if (!isTransientError(error)) throw error;
      await context.record({
        type: 'warned',
        subject: node.name,
        what: `units of this run may be left on ${node.name}: ${error.message}`,
        next: `on ${node.name}: systemctl stop 'proxroll-*${run}*'`,
      });
    }
  }
}

/** Only these: more guests of their nodes may be away. */
export async function revertTemporaryChanges(loans: readonly TemporaryChange[], context: RunContext): Promise<void> {
  const vmids = loans.flatMap((loan) => ('vmid' in loan ? [loan.vmid] : []));
  const steps = context.runtime.stages.nodes.planRevertSteps(loans).map((step) => (step.kind === 'return' ? { ...step, vmids } : step));
  await executeRevertSteps(steps, context);
}

/** A step that fails is a warning, and its temporary changes stay in the journal. @param goesOn a later process does the rest @throws ProcessStoppedError then */
export async function executeRevertSteps(steps: readonly Step[], outer: RunContext, goesOn = false): Promise<void> {
  // A request to pause or stop is no reason to stop undoing.
  const context: RunContext = { ...outer, readControlRequest: () => Promise.resolve('nothing') };
  if (steps.length === 0) return;
  await context.record({ type: 'steps.planned', wave: 'put-back', steps });
  for (const step of steps) {
    try {
      await executeStep(step, context);
    } catch (error) {
      if (goesOn && error instanceof ProcessStoppedError) throw error;
      const pause =
        error instanceof PauseError || error instanceof ProcessStoppedError ? error : toMachineFailure(step.node, error, context);
      const still = context.state().loans.filter((loan) => ('node' in loan ? loan.node : loan.home) === step.node);
      const why = pause instanceof PauseError ? `${pause.reason.what} (${pause.reason.seen})` : 'somebody asked to stop';
      await context.record({
        type: 'warned',
        subject: step.node,
        what: `${step.id} did not succeed: ${why}`,
        next: still.length === 0 ? 'its temporary changes are undone' : `still in place: ${still.map(formatUnrevertedChange).join('; ')}`,
      });
    }
  }
}
