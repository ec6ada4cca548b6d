/** Reverts temporary changes when a run pauses or ends early. */
import {
  isAwaitingOfflineServer,
  type StartedGuestChange,
  type TemporaryChange,
  getChangedMachine,
  listStartedGuestChanges,
} from '../../model/run/temporary-change.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { Step } from '../../model/plan/step.ts';
import { formatUnrevertedChanges } from '../outcome/unreverted-changes.ts';
import type { RunContext } from '../context/run-context.ts';
import { ProcessStoppedError, ignoringCancellation, ignoringControlRequests } from '../requests/control-requests.ts';
import { executeStep } from './execute-step.ts';
import { toMachineFailure } from '../errors/failures.ts';
import { formatStepTitle } from '../../model/plan/step-descriptions.ts';
import { joinText, rich } from '../../model/text/rich-text.ts';

/** Reverts only the given temporary changes. Guests that are not named in these changes are not moved back. */
export async function revertTemporaryChanges(changes: readonly TemporaryChange[], context: RunContext): Promise<void> {
  const vmids = changes.flatMap((change) => ('vmid' in change ? [change.vmid] : []));
  const steps = context.runtime.stages.nodes.planRevertSteps(changes).map((step) => (step.kind === 'return' ? { ...step, vmids } : step));
  await executeRevertSteps(steps, context);
}

/**
 * Shuts down containers that the run has started. The other reverts leave them running, because a verification may still follow.
 *
 * @returns How many it has tried to stop.
 */
export async function stopStartedGuests(isDue: (change: StartedGuestChange) => boolean, context: RunContext): Promise<number> {
  const steps = listStartedGuestChanges(context.state().temporaryChanges).flatMap((change) => (isDue(change) ? change.back : []));
  await executeRevertSteps(steps, context, 'stop');
  return steps.length;
}

/**
 * Executes revert steps. A step that fails only causes a warning, and its temporary changes stay in the journal.
 *
 * @param interruptedBy - What may end this work early, so that a later process reverts the rest: a `ProcessStoppedError`, or also the
 *   `PauseError` of a user's request.
 */
export async function executeRevertSteps(
  steps: readonly Step[],
  outer: RunContext,
  interruptedBy: 'nothing' | 'stop' | 'stop-or-pause' = 'nothing',
): Promise<void> {
  const context = interruptedBy === 'stop-or-pause' ? ignoringCancellation(outer) : ignoringControlRequests(outer);
  if (steps.length === 0) return;
  await context.record({ type: 'steps.planned', wave: 'put-back', steps });
  for (const step of steps) {
    try {
      await executeStep(step, context);
    } catch (error) {
      if (interruptedBy !== 'nothing' && error instanceof ProcessStoppedError) throw error;
      if (interruptedBy === 'stop-or-pause' && error instanceof PauseError && error.code === 'asked') throw error;
      const pause =
        error instanceof PauseError || error instanceof ProcessStoppedError ? error : toMachineFailure(step.machine, error, context);
      if (pause instanceof PauseError) await recordRevertPrecondition(step, pause, context);
      if (pause instanceof PauseError) await releaseGuestsOfOfflineServer(step, context);
      const remaining = context
        .state()
        .temporaryChanges.filter(
          (change) => change.kind !== 'hook' && change.kind !== 'silence' && getChangedMachine(change) === step.machine,
        );
      const why = pause instanceof PauseError ? `${pause.reason.headline} (${pause.reason.evidence})` : 'proxroll was asked to stop';
      await context.record({
        type: 'warned',
        subject: step.machine,
        headline: `the step "${formatStepTitle(step.id)}" did not succeed: ${why}`,
        advice:
          remaining.length === 0
            ? 'its temporary changes are undone'
            : rich`still in place: ${joinText(formatUnrevertedChanges(remaining, context.state()), '; ')}`,
      });
    }
  }
}

/** Lets the following steps start the guests that were waiting for this one. Proxmox VE refuses if their storage is really gone. */
async function releaseGuestsOfOfflineServer({ id }: Step, context: RunContext): Promise<void> {
  const { temporaryChanges } = context.state();
  const offline = temporaryChanges.find((change) => change.kind === 'closed' && change.back.id === id);
  if (offline?.kind === 'closed' && temporaryChanges.some((change) => isAwaitingOfflineServer(change, [offline])))
    await context.record({ type: 'change.made', change: { ...offline, hasFailedToOpen: true } });
}

/** The run prints the command that ends HA maintenance, which would do exactly what the disruption gate has just refused. */
async function recordRevertPrecondition({ kind, machine }: Step, { code, reason }: PauseError, context: RunContext): Promise<void> {
  const maintenance = context.state().temporaryChanges.find((change) => change.kind === 'ha-maintenance' && change.node === machine);
  if (kind !== 'maintenance-off' || code !== 'reboot.unsafe' || maintenance === undefined) return;
  const precondition = `make sure that the container that HA will restart is no longer in use (${reason.evidence})`;
  await context.record({ type: 'change.made', change: { kind: 'ha-maintenance', node: machine, precondition } });
}
