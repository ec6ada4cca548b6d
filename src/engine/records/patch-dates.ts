/** Records when a machine that is no node was last patched, and since when its `update` command is due. */
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { ranOnlyUpdateCommand } from '../../model/run/event.ts';
import { hasTurnFailed, isUnhealthyAtEnd, wasTurnSkipped } from '../outcome/outcome.ts';
import type { RunState } from '../journal/run-state.ts';
import { listApplicationOutcomes, listRemainingWorkNotes, wasOnlyWorkLeftUndone } from '../turns/remaining-work.ts';

export function updatePatchDates(record: MachineRecord, state: RunState): MachineRecord {
  const turn = state.nodesDone.find(({ machine }) => machine === record.title);
  if (turn?.stage === undefined) return record;
  if (state.guestRollback !== undefined)
    return record.patchDates && !hasTurnFailed(turn) ? { ...record, patchDates: { ...record.patchDates, failed: false } } : record;
  const { patchedAtMs, updatePendingSinceMs: sinceMs } = record.patchDates ?? {};
  // Only a known application is sure to have changed, so the owner's own command does not count as patching by itself.
  const hasNewApplication = listApplicationOutcomes(turn.machine, state).some(
    ({ kind, result }) => kind !== 'command' && result === 'updated',
  );
  const isPatched =
    !hasTurnFailed(turn) &&
    turn.isSkippedForFault !== true &&
    (hasNewApplication || !ranOnlyUpdateCommand(turn)) &&
    !wasOnlyWorkLeftUndone(turn, state);
  // A turn that was skipped, or that failed at another step, says nothing about the command.
  const stillSinceMs = hasTurnFailed(turn) || wasTurnSkipped(turn, state) ? sinceMs : undefined;
  const isLeft =
    listRemainingWorkNotes(turn.machine, state).length > 0 ||
    listApplicationOutcomes(turn.machine, state).some(({ kind, result }) => kind === 'command' && result === 'refused');
  const patchDates = {
    stage: turn.stage,
    failed: hasTurnFailed(turn) || isUnhealthyAtEnd(turn.machine, state),
    patchedAtMs: isPatched ? turn.atMs : patchedAtMs,
    updatePendingSinceMs: isLeft ? (sinceMs ?? turn.atMs) : stillSinceMs,
  };
  return { ...record, patchDates };
}
