/** Puts a rollback or restore that a run could not finish into its guest's record, and takes it out when it has ended. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { UnverifiedTurn } from '../../model/records/turn-facts.ts';
import type { UnfinishedRollback } from '../../model/records/unfinished-rollback.ts';
import { formatGuestRollbackCommand } from '../../model/run/guest-rollback.ts';
import {
  formatRevertCommand,
  getTemporaryChangeId,
  type StoppedGuestChange,
  type TemporaryChange,
} from '../../model/run/temporary-change.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { isRunOver, type RunState } from '../journal/run-state.ts';
import { judgeFailedRollback } from '../outcome/turn-result.ts';
import { hasRollbackBegun, wasRolledBack } from '../turns/machine-changes.ts';

/** Lists the changes that end with the guest's rollback: its stop, and its absence from HA. */
export function listChangesOfRollback({ temporaryChanges }: RunState, vmid: number | undefined): readonly TemporaryChange[] {
  const stopped = temporaryChanges.find(
    (change): change is StoppedGuestChange => change.kind === 'guest-stopped' && change.vmid === vmid && change.rollbackTo !== undefined,
  );
  if (stopped === undefined) return [];
  return [stopped, ...temporaryChanges.filter((change) => change.kind === 'ha-ignored' && change.machine === stopped.title)];
}

export function findRollbackLeftByRun(state: RunState, vmid: number | undefined): UnfinishedRollback | undefined {
  const changes = listChangesOfRollback(state, vmid);
  const [stopped, ignored] = changes;
  if (!isRunOver(state) || stopped?.kind !== 'guest-stopped' || stopped.rollbackTo === undefined) return undefined;
  const { title, home: node, rollbackTo: copy, restore } = stopped;
  const ha = ignored?.kind === 'ha-ignored' ? { sid: ignored.sid, requested: ignored.requested ?? 'started' } : undefined;
  const byHand = changes.flatMap((change) => toAdviceSteps(formatRevertCommand(change)));
  const sinceMs = state.changedAtMs[getTemporaryChangeId(stopped)] ?? state.lastAtMs;
  return { run: state.run, title, node, sinceMs, copy, byHand, ...omitUndefined({ restore, ha }) };
}

export function updateUnfinishedRollback(record: MachineRecord, state: RunState): MachineRecord {
  const { title, guest, unfinishedRollback: known } = record;
  const left = findRollbackLeftByRun(state, guest?.vmid);
  if (left !== undefined)
    return known !== undefined && state.guestRollback?.resumes === known.run ? record : { ...record, unfinishedRollback: left };
  if (known === undefined || !isRunOver(state) || !hasRollbackBegun(title, state)) return record;
  if (wasRolledBack(title, state)) return endUnfinishedRollback(record, 'restored');
  return endUnfinishedRollback(record, 'present', judgeFailedRollback(title, state) === 'started-unchanged');
}

/**
 * The turn that has left a restore stays unverified until the guest is seen to work, but its commands no longer apply. If proxroll has
 * started the guest with its present disks, the rollback that a person has asked for is still wanted, as after any failed attempt.
 */
export function endUnfinishedRollback(
  { unfinishedRollback, ...record }: MachineRecord,
  state?: 'present' | 'restored',
  wasStarted = false,
): MachineRecord {
  if (unfinishedRollback?.restore === undefined) return record;
  const { run, copy: snapshot } = unfinishedRollback;
  const retry = String(formatGuestRollbackCommand({ guest: `${record.guest?.vmid}`, snapshot }));
  const [cause, advice] =
    state === 'present'
      ? ['its restore was interrupted, so it keeps its present disks and settings', { text: 'to restore its backup, run', command: retry }]
      : ['its interrupted restore has ended, but it has not been seen to work since', { text: 'check that it works' }];
  const isWanted = state === 'present' && wasStarted;
  const reword = ({ evidence: _evidence, symptoms: _symptoms, ...turn }: UnverifiedTurn): readonly UnverifiedTurn[] => {
    const brief = { headline: cause, failedRollback: isWanted ? 'started-unchanged' : 'unknown' } as const;
    const reworded = { ...turn, cause, advice: [advice], brief };
    return isWanted ? [reworded, { ...reworded, verdict: 'doubtful', isRollbackWanted: true }] : [reworded];
  };
  return { ...record, unverified: record.unverified?.flatMap((turn) => (turn.run === run ? reword(turn) : turn)) };
}
