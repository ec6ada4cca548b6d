/** Reverts temporary changes when a run pauses or ends early. */
import { runQuery } from '../../clients/core/query.ts';
import { resetFailedUnit, proxrollUnitsQuery, stopUnit, unitStateQuery } from '../../clients/linux/systemd.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatUnrevertedChange, type TemporaryChange } from '../../model/run/temporary-change.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { Step } from '../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../run-context.ts';
import {
  clearControlRequest,
  ProcessStoppedError,
  sendControlRequest,
  sendRefusal,
  readPauseOrCancelRequestUser,
  readRefusalReason,
  ignoringControlRequests,
} from './control-requests.ts';
import { isTransientError } from '../steps/transient-errors.ts';
import { executeStep } from '../steps/execute-step.ts';
import { toMachineFailure } from '../steps/failures.ts';
import { formatStepTitle } from '../../model/plan/step-descriptions.ts';
import { runHooksAfterRun } from '../hooks/whole-run-hooks.ts';
import { endAllDisruptions } from '../safety/disruptions.ts';

/**
 * Reverts as many temporary changes as possible and ends the run. The last journal entry lists the changes that are still in place.
 *
 * @param refusal - The reason why the run was not allowed to start. It is omitted if a user cancelled the run.
 * @throws ProcessStoppedError if this process is stopped first. The next process then reverts the rest.
 */
export async function revertAndAbandonRun(context: RunContext, refusal?: string): Promise<void> {
  const { store } = context.runtime.ports;
  const by = await readPauseOrCancelRequestUser(store);
  const refused = refusal ?? (await readRefusalReason(store));
  await (refused === undefined ? sendControlRequest(store, 'cancel', by) : sendRefusal(store, refused));
  await executeRevertSteps(context.runtime.stages.nodes.planRevertSteps(context.state().loans), context, true);
  await endAllDisruptions(context, 'cancelled');
  await runHooksAfterRun(refused === undefined ? 'cancelled' : 'failed', context);
  await removeFinishedUnits(context);
  await context.record({
    type: 'run.abandoned',
    outstanding: context.state().loans.map(formatUnrevertedChange),
    ...omitUndefined({ by, refused }),
  });
  await clearControlRequest(store);
}

/** Removes this run's finished transient systemd units, which would interfere with the next run. Units that are still running are kept. */
async function removeFinishedUnits(context: RunContext): Promise<void> {
  const { run } = context.state();
  for (const node of context.getClusterState().nodes.filter((candidate) => candidate.host.answered)) {
    try {
      const shell = getHostShell(context, node.name);
      for (const unit of (await runQuery(shell, proxrollUnitsQuery)).filter((name) => name.includes(run))) {
        const { kind } = await runQuery(shell, unitStateQuery(unit));
        if (kind === 'succeeded') await stopUnit(shell, unit);
        if (kind === 'failed') await resetFailedUnit(shell, unit);
      }
    } catch (error) {
      if (!isTransientError(error)) throw error;
      await context.record({
        type: 'warned',
        subject: node.name,
        what: `temporary systemd units that this run started may still be running on ${node.name}: ${error.message}`,
        next: `on ${node.name}: systemctl stop 'proxroll-*${run}*'`,
      });
    }
  }
}

/** Reverts only the given temporary changes. Guests that are not named in these changes are not moved back. */
export async function revertTemporaryChanges(changes: readonly TemporaryChange[], context: RunContext): Promise<void> {
  const vmids = changes.flatMap((change) => ('vmid' in change ? [change.vmid] : []));
  const steps = context.runtime.stages.nodes.planRevertSteps(changes).map((step) => (step.kind === 'return' ? { ...step, vmids } : step));
  await executeRevertSteps(steps, context);
}

/**
 * Executes revert steps. A step that fails only causes a warning, and its temporary changes stay in the journal.
 *
 * @param isResumable - If true, a `ProcessStoppedError` is rethrown so that a later process reverts the rest.
 */
export async function executeRevertSteps(steps: readonly Step[], outer: RunContext, isResumable = false): Promise<void> {
  const context = ignoringControlRequests(outer);
  if (steps.length === 0) return;
  await context.record({ type: 'steps.planned', wave: 'put-back', steps });
  for (const step of steps) {
    try {
      await executeStep(step, context);
    } catch (error) {
      if (isResumable && error instanceof ProcessStoppedError) throw error;
      const pause =
        error instanceof PauseError || error instanceof ProcessStoppedError ? error : toMachineFailure(step.node, error, context);
      const remaining = context
        .state()
        .loans.filter(
          (change) => change.kind !== 'hook' && change.kind !== 'silence' && ('node' in change ? change.node : change.home) === step.node,
        );
      const why = pause instanceof PauseError ? `${pause.reason.what} (${pause.reason.seen})` : 'proxroll was asked to stop';
      await context.record({
        type: 'warned',
        subject: step.node,
        what: `the step "${formatStepTitle(step.id)}" did not succeed: ${why}`,
        next:
          remaining.length === 0
            ? 'its temporary changes are undone'
            : `still in place: ${remaining.map(formatUnrevertedChange).join('; ')}`,
      });
    }
  }
}
