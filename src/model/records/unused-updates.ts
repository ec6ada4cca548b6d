/**
 * An update that has never run is not verified. Its guest keeps the copy from before it, and it is the first suspect if the next start
 * fails. That ends with a restart by a turn, or once a refresh has found the new code in use and has checked the machine again.
 */
import type { Inventory } from '../inventory/inventory.ts';
import { formatShortList } from '../text/format.ts';
import { isSavedState, type GuestCopy } from './guest-copy.ts';
import type { MachineRecord } from './machine-record.ts';

/** Returns the oldest copy that leads back to before an update which has never run. Of one turn's copies, the snapshot counts. */
export function findCopyBeforeUnusedUpdate({ copies = [], versionsAwaitingRestart = [], recheck }: MachineRecord): GuestCopy | undefined {
  const runs = new Set([...versionsAwaitingRestart, ...(recheck?.followsRestart === true ? [recheck] : [])].map(({ run }) => run));
  const usable = copies.filter((copy) => runs.has(copy.run) && copy.name !== undefined && !isSavedState(copy));
  return usable.find(({ run, backup }) => run === usable[0]?.run && backup === undefined) ?? usable[0];
}

/** Returns a phrase such as `the update to nodejs 22.1, which had never run before this start`. */
export function describeUnusedUpdates(versions: readonly { readonly name: string; readonly to: string }[]): string {
  return `the update to ${formatShortList(versions.map(({ name, to }) => `${name} ${to}`))}, which had never run before this start`;
}

/** Once somebody else has restarted the machine or its services, it is compared with its state before the first unused update. */
export function noteUpdatesInUse(record: MachineRecord, { rows }: Inventory, nowMs: number): MachineRecord {
  const { versionsAwaitingRestart: [first] = [], copyBeforeRestart: _copy, ...rest } = record;
  if (first === undefined || record.isGone === true || record.recheck?.holdsCopy === true) return record;
  const { title } = record;
  const row = rows.find((other) => other.title === title);
  const isFresh = row?.readError === undefined && (row?.reading?.readAtMs ?? 0) > (record.lastTurn?.atMs ?? 0);
  const reasons = isFresh ? row?.reading?.restartReasons : undefined;
  if (reasons?.known !== true || reasons.value.length > 0) return record;
  const copy = findCopyBeforeUnusedUpdate(record)?.name;
  const { run = record.lastTurn?.run ?? '' } = first;
  return { ...rest, recheck: { run, title, atMs: nowMs, copies: copy === undefined ? [] : [copy], holdsCopy: true, followsRestart: true } };
}
