/** Temporary changes of a run: which are in place, how to undo them by hand, and when each was made and undone. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { JournalEntry } from '../../model/run/event.ts';
import { getGuestCliTool } from '../../model/guests/guest.ts';
import {
  getTemporaryChangeId,
  formatRevertCommand,
  describeTemporaryChange,
  type TemporaryGuestChange,
  type TemporaryChange,
} from '../../model/run/temporary-change.ts';
import type { GuestMove, RunState } from '../../engine/journal/run-state.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { wrapWithIndent, formatTitledBlock } from '../terminal/text-layout.ts';

type GuestMoveState = Pick<RunState, 'guests' | 'steps'>;

export interface TemporaryChangeStatus {
  readonly what: string;
  /** How a person returns it without us. */
  readonly byHand: string;
}

/** A guest is away only once it has arrived elsewhere; before that there is nothing to undo. */
export function getTemporaryChangeStatus(loan: TemporaryChange, state: GuestMoveState): TemporaryChangeStatus {
  const usual = { what: describeTemporaryChange(loan), byHand: formatRevertCommand(loan) };
  if (!('vmid' in loan)) return usual;
  const trip = state.guests.filter(({ vmid }) => vmid === loan.vmid).at(-1);
  if (trip?.end === 'under-way') return { what: describeMoveInProgress(loan, trip), byHand: `when that is over: ${usual.byHand}` };
  const { title, home, guest, vmid } = loan;
  const on = trip === undefined ? home : getNodeAfterMove(trip);
  if (trip !== undefined && hasIgnoredShutdown(trip))
    return {
      what: `${title} of ${home} runs on ${on}: it was asked to shut down and has not`,
      byHand:
        loan.kind === 'ha-stopped' ? usual.byHand : `nothing while it runs; should it go down yet: ${formatStartCommand(on, guest, vmid)}`,
    };
  if (trip !== undefined && loan.kind === 'guest-moved' && isStoppedAfterMove(trip))
    return { what: `${title} of ${home} is down on ${on}`, byHand: formatStartCommand(on, guest, vmid) };
  const seen = loan.kind === 'ha-moved' ? findLastHaLocation(vmid, state) : undefined;
  return seen === undefined ? usual : { ...usual, what: `${title} is away from ${home}, on ${seen}, moved by the HA manager` };
}

/** It may still shut down, so the change counts as in place. */
function hasIgnoredShutdown({ how, end, begun }: GuestMove): boolean {
  return (how === 'shutdown' || how === 'halt') && end === 'stayed' && begun !== false;
}

/** It was shut down to run elsewhere, and has not been started since. */
function isStoppedAfterMove({ how, end, down }: GuestMove): boolean {
  if (how === 'restart-migration') return down === true;
  return how === 'start' ? end === 'stayed' : how === 'halt' || how === 'offline-migration';
}

/** A guest that was moved and not started is at its target. */
function getNodeAfterMove({ from, to, end, down }: GuestMove): string {
  return end === 'arrived' || down === true ? to : from;
}

function formatStartCommand(node: string, guest: 'qemu' | 'lxc', vmid: number): string {
  return `on ${node}: ${getGuestCliTool(guest)} start ${vmid}`;
}

function describeMoveInProgress({ title, home }: TemporaryGuestChange, { how, from, to }: GuestMove): string {
  if (how === 'shutdown' || how === 'halt') return `${title} of ${home} is shutting down on ${from}`;
  if (how === 'start') return `${title} of ${home} is starting on ${to}`;
  return to === home ? `${title} is on its way home to ${home} from ${from}` : `${title} is on its way from ${from} to ${to}`;
}

/** Where the last step that waited for it has seen a guest of the HA manager. */
function findLastHaLocation(vmid: number, { steps }: GuestMoveState): string | undefined {
  const seen = [...steps.values()].flatMap((step) =>
    step.status === 'done'
      ? (step.managed ?? []).filter((guest) => guest.vmid === vmid).map(({ on }) => ({ on, atMs: step.endedAtMs }))
      : [],
  );
  return seen.sort((a, b) => a.atMs - b.atMs).at(-1)?.on;
}

export function formatTemporaryChanges(state: RunState, width: number): readonly string[] {
  const { run, node, loans, loanedAtMs } = state;
  return formatTitledBlock(
    `temporary changes of run ${run} on ${node}`,
    loans.flatMap((loan) => {
      const { what, byHand } = getTemporaryChangeStatus(loan, state);
      return [
        ...wrapWithIndent('  ', what, width),
        `    since: ${formatDateTime(loanedAtMs[getTemporaryChangeId(loan)] ?? 0)}`,
        ...wrapWithIndent('    by hand: ', byHand, width),
      ];
    }),
  );
}

export function buildTemporaryChangesJson(state: RunState): readonly object[] {
  const { run, node: by, loans, loanedAtMs } = state;
  return loans.map((loan) => ({
    id: getTemporaryChangeId(loan),
    ...loan,
    run,
    by,
    sinceMs: loanedAtMs[getTemporaryChangeId(loan)],
    ...getTemporaryChangeStatus(loan, state),
  }));
}

export interface TemporaryChangeRecord {
  readonly id: string;
  readonly what: string;
  readonly takenAtMs: number;
  /** Missing while it is out. */
  readonly returnedAtMs?: number;
  /** How it came back, where that needs saying: `at home`, `the guest is gone`. */
  readonly detail?: string;
  /** The command that a person returns it with; only while it is out. */
  readonly byHand?: string;
}

/** @param state what the entries add up to @returns in the order they were taken; a loan that was taken twice is there twice */
export function listTemporaryChangeRecords(entries: readonly JournalEntry[], state: RunState): readonly TemporaryChangeRecord[] {
  const book: TemporaryChangeRecord[] = [];
  for (const { at, event } of entries) {
    if (event.type !== 'loan.taken' && event.type !== 'loan.returned') continue;
    const id = getTemporaryChangeId(event.loan);
    const open = book.findIndex((record) => record.id === id && record.returnedAtMs === undefined);
    const before = book[open];
    if (event.type === 'loan.taken') {
      const record = {
        id,
        what: describeTemporaryChange(event.loan),
        takenAtMs: before?.takenAtMs ?? at,
        byHand: formatRevertCommand(event.loan),
      };
      // Journaled again when it changes, as when a guest goes on to another node.
      if (before === undefined) book.push(record);
      else book[open] = record;
    } else if (before !== undefined) {
      const { byHand: _byHand, ...kept } = before;
      book[open] = { ...kept, returnedAtMs: at, ...omitUndefined({ detail: event.detail }) };
    }
  }
  const now = new Map(state.loans.map((loan) => [getTemporaryChangeId(loan), getTemporaryChangeStatus(loan, state)]));
  return book.map((record) => (record.returnedAtMs === undefined ? { ...record, ...now.get(record.id) } : record));
}
