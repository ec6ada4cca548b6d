/** Words why a copy stays, for `changes`, `status`, the log and the messages. */
import { getGuestCliTool } from '../guests/guest.ts';
import { listUnpassedTurns, type MachineRecord } from '../records/machine-record.ts';
import { posixQuote } from '../text/posix-quote.ts';
import { cmd, type RichText } from '../text/rich-text.ts';
import { formatZonedDateTime } from '../time/time-zone.ts';
import { decideCopies, type CopyVerdict, type ReasonToStay } from './decide-copies.ts';

const purposes: Readonly<Record<ReasonToStay, string>> = {
  'not-own': 'which proxroll does not delete',
  rollback: 'which an unfinished rollback needs',
  damage: 'from before its open problem (kept until that is solved)',
  'saved-state': 'with the data that a rollback has discarded (kept until you delete it)',
  'save-base': 'which a save needs (kept until you delete that)',
  'kept-snapshot': 'for rolling its update back',
  failure: 'from before its failed update (kept until an update works)',
  owner: 'which snapshot: keep leaves to you (kept until you delete it)',
  repair: 'from before a problem that has ended (kept until its next update)',
  newest: 'its newest copy (kept until the next one)',
  'last-update': 'for rolling its last update back',
  restart: 'from before an update that is not in use yet (kept until its restart)',
  turn: 'from the current run',
};

/** The text follows the guest's name and a comma. */
export function describeCopyVerdict(verdict: CopyVerdict): string {
  if (!verdict.stays)
    return `no longer needed (deleted ${verdict.copy.retention === undefined ? 'by its next run' : 'as soon as possible'})`;
  return `${purposes[verdict.reason]}${verdict.untilMs === undefined || verdict.reason === 'restart' ? '' : ` (kept until ${formatZonedDateTime(verdict.untilMs)})`}`;
}

/** A snapshot that outlasts its guest's problem, and that only the administrator deletes. */
export interface LeftSnapshot {
  readonly machine: string;
  readonly name: string;
  readonly removal: RichText;
}

/** While a guest's problem is open, its advice names the way back, and its newest snapshot may have the damage. */
export function listSnapshotsLeftToOwner(records: readonly MachineRecord[]): readonly LeftSnapshot[] {
  return records.flatMap((record) => {
    const { title: machine, guest, isGone, unfinished = [] } = record;
    const isProblemOpen = listUnpassedTurns(record).length > 0 || unfinished.some(({ result }) => result === 'failed');
    if (guest === undefined || isGone === true || isProblemOpen) return [];
    return decideCopies(record, { nowMs: 0 }).flatMap(({ reason, copy: { name = '' } }) =>
      reason === 'owner'
        ? { machine, name, removal: cmd`${getGuestCliTool(guest.kind)} delsnapshot ${guest.vmid} ${posixQuote(name)}` }
        : [],
    );
  });
}

export function describeLeftSnapshot({ machine, name }: LeftSnapshot): string {
  return `Snapshot ${name} of ${machine} stays until you delete it, because of snapshot: keep`;
}

export const leftSnapshotAdvice = 'When you no longer need it, run on its node';
