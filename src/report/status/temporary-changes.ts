/** Describes the temporary changes of a run: which are still in place, how to revert them manually, and when each was made and reverted. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { JournalEntry } from '../../model/run/event.ts';
import { getGuestCliTool } from '../../model/guests/guest.ts';
import {
  getTemporaryChangeId,
  isChangeInPlace,
  formatRevertCommand,
  describeTemporaryChange,
  type TemporaryGuestChange,
  type TemporaryChange,
} from '../../model/run/temporary-change.ts';
import { findLastHaTarget, findNodeOfFailedStart, type GuestMove, type RunState } from '../../engine/journal/run-state.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { describeUnfinishedRollback } from '../../model/records/unfinished-rollback.ts';
import { formatAdviceLine } from '../../model/text/advice-steps.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { wrapWithIndent, formatTitledBlock } from '../terminal/text-layout.ts';
import type { HookRun } from '../../model/hooks/hook.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

type GuestMoveState = Pick<RunState, 'guests' | 'haActions'>;

export interface TemporaryChangeStatus {
  readonly what: string;
  /** The instructions for reverting the change manually. */
  readonly byHand: RichText;
}

/** Describes a temporary change. For a guest, the text depends on its latest move, which may be in progress or may have failed. */
export function getTemporaryChangeStatus(change: TemporaryChange, state: GuestMoveState & HookRun): TemporaryChangeStatus {
  const defaults = { what: describeTemporaryChange(change), byHand: formatRevertCommand(change, state) };
  if (!('vmid' in change)) return defaults;
  const move = state.guests.filter(({ vmid }) => vmid === change.vmid).at(-1);
  if (move?.end === 'under-way')
    return { what: describeMoveInProgress(change, move), byHand: rich`once that has finished: ${defaults.byHand}` };
  const { title, home, guest, vmid } = change;
  const on = move === undefined ? home : getNodeAfterMove(move);
  if (move !== undefined && hasIgnoredShutdown(move))
    return {
      what: `${title} from ${home} ignored the shutdown request and is still running on ${on}`,
      byHand:
        change.kind === 'ha-stopped'
          ? defaults.byHand
          : rich`no action is needed while the guest is running; if it stops later, start it ${formatStartCommand(on, guest, vmid)}`,
    };
  if (move !== undefined && (change.kind === 'guest-moved' ? isStoppedAfterMove(move) : findNodeOfFailedStart(change, state) !== undefined))
    return { what: `${title} of ${home} is down on ${on}`, byHand: formatStartCommand(on, guest, vmid) };
  const observed = change.kind === 'ha-moved' ? findLastHaTarget(state, vmid) : undefined;
  return observed === undefined ? defaults : { ...defaults, what: `${title} was moved from ${home} to ${observed} by the HA manager` };
}

/**
 * Returns true if the guest ignored a shutdown request. Such a guest may still shut down later, so it is still tracked as a temporary
 * change.
 */
function hasIgnoredShutdown({ how, end, begun }: GuestMove): boolean {
  return (how === 'shutdown' || how === 'halt') && end === 'stayed' && begun !== false;
}

/** Checks whether the guest was shut down to be moved and has not been started since. */
function isStoppedAfterMove({ how, end, down }: GuestMove): boolean {
  if (how === 'restart-migration') return down === true;
  return how === 'start' ? end === 'stayed' : how === 'halt' || how === 'offline-migration';
}

/** Returns the node that a guest is on after a move. A guest that was migrated but failed to start is on the target node. */
function getNodeAfterMove({ from, to, end, down }: GuestMove): string {
  return end === 'arrived' || down === true ? to : from;
}

function formatStartCommand(node: string, guest: 'qemu' | 'lxc', vmid: number): RichText {
  return rich`on ${node}: ${cmd`${getGuestCliTool(guest)} start ${vmid}`}`;
}

function describeMoveInProgress({ title, home }: TemporaryGuestChange, { how, from, to }: GuestMove): string {
  if (how === 'shutdown' || how === 'halt') return `${title} of ${home} is shutting down on ${from}`;
  if (how === 'start') return `${title} of ${home} is starting on ${to}`;
  return to === home ? `${title} is migrating back from ${from} to ${home}` : `${title} is migrating from ${from} to ${to}`;
}

/** A change that a rollback has taken over is dated from the start of that rollback. */
function getChangeTimeMs(change: TemporaryChange, { changedAtMs, beganAtMs }: RunState): number {
  return changedAtMs[getTemporaryChangeId(change)] ?? beganAtMs;
}

export function formatTemporaryChanges(state: RunState, width: number): readonly string[] {
  const { run, node, temporaryChanges } = state;
  return formatTitledBlock(
    `temporary changes of run ${run} on ${node}`,
    temporaryChanges.filter(isChangeInPlace).flatMap((change) => {
      const { what, byHand } = getTemporaryChangeStatus(change, state);
      return [
        ...wrapWithIndent('  ', what, width),
        `    since: ${formatDateTime(getChangeTimeMs(change, state))}`,
        ...wrapWithIndent('    by hand: ', byHand, width),
      ];
    }),
  );
}

export function buildTemporaryChangesJson(state: RunState) {
  const { run, node: by, temporaryChanges } = state;
  return temporaryChanges.filter(isChangeInPlace).map((change) => ({
    id: getTemporaryChangeId(change),
    ...change,
    run,
    by,
    sinceMs: getChangeTimeMs(change, state),
    ...getTemporaryChangeStatus(change, state),
  }));
}

export interface TemporaryChangeRecord {
  readonly id: string;
  readonly what: string;
  readonly takenAtMs: number;
  /** The time when the change was reverted. It is missing while the change is still in place. */
  readonly returnedAtMs?: number;
  /** An optional note on how the change was reverted, such as `the guest is gone`. */
  readonly detail?: string;
  /** The command that reverts the change manually. It is only set while the change is in place. */
  readonly byHand?: RichText;
}

/**
 * Lists the run's temporary changes in the order they were made. A change that was reverted and made again appears twice.
 *
 * @param state - The state that results from the entries.
 */
export function listTemporaryChangeRecords(entries: readonly JournalEntry[], state: RunState): readonly TemporaryChangeRecord[] {
  const records: TemporaryChangeRecord[] = [];
  for (const { at, event } of entries) {
    if (event.type !== 'change.made' && event.type !== 'change.reverted') continue;
    const id = getTemporaryChangeId(event.change);
    const openIndex = records.findIndex((record) => record.id === id && record.returnedAtMs === undefined);
    const before = records[openIndex];
    if (event.type === 'change.made' && isChangeInPlace(event.change)) {
      const record = {
        id,
        what: describeTemporaryChange(event.change),
        takenAtMs: before?.takenAtMs ?? at,
        byHand: formatRevertCommand(event.change),
      };
      // A change is journaled again when it is modified, for example when a guest moves on to another node.
      if (before === undefined) records.push(record);
      else records[openIndex] = record;
    } else if (before !== undefined) {
      const { byHand: _byHand, ...rest } = before;
      const isOwn = event.change.kind === 'ha-maintenance' && event.change.isWithdrawn === true;
      const detail = event.type === 'change.made' ? (isOwn ? undefined : 'by somebody else') : event.detail;
      records[openIndex] = { ...rest, returnedAtMs: at, ...omitUndefined({ detail }) };
    }
  }
  const statuses = new Map(state.temporaryChanges.map((change) => [getTemporaryChangeId(change), getTemporaryChangeStatus(change, state)]));
  return records.map((record) => (record.returnedAtMs === undefined ? { ...record, ...statuses.get(record.id) } : record));
}

/** Lists the rollbacks and restores that are still unfinished, apart from those among the latest run's own changes. */
export function listEarlierRollbacks(records: readonly MachineRecord[], latest: RunState | undefined) {
  return records.flatMap(({ title, guest, unfinishedRollback: rollback }) => {
    if (guest === undefined || rollback === undefined) return [];
    const [{ kind, vmid }, { run, node: home, sinceMs, byHand }] = [guest, rollback];
    if (latest?.temporaryChanges.some((change) => change.kind === 'guest-stopped' && change.vmid === vmid) === true) return [];
    const texts = { what: `${title}: ${describeUnfinishedRollback(rollback)}`, byHand: formatAdviceLine(byHand) };
    return { kind: 'guest-stopped', id: `guest/${vmid}`, vmid, guest: kind, title, home, run, sinceMs, ...texts } as const;
  });
}
