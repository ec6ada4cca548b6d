/**
 * An update that has never run is not verified. Its guest keeps the copy from before it, and it is the first suspect if the next start
 * fails. After any restart of the machine, a refresh judges it against the baseline from before that update, because a later baseline may
 * already have the damage.
 */
import type { Inventory } from '../inventory/inventory.ts';
import { formatShortList } from '../text/format.ts';
import { isSavedState, type GuestCopy } from './guest-copy.ts';
import type { MachineRecord } from './machine-record.ts';

/** Returns the oldest copy that leads back to before an update which has never run. Of one turn's copies, the snapshot counts. */
export function findCopyBeforeUnusedUpdate({ copies = [], versionsAwaitingRestart = [], recheck }: MachineRecord): GuestCopy | undefined {
  const runs = new Set([...versionsAwaitingRestart, ...(recheck?.unusedUpdate === undefined ? [] : [recheck])].map(({ run }) => run));
  const usable = copies.filter((copy) => runs.has(copy.run) && copy.name !== undefined && !isSavedState(copy));
  return usable.find(({ run, backup }) => run === usable[0]?.run && backup === undefined) ?? usable[0];
}

/** Returns a phrase such as `the update to nodejs 22.1, which had never run before this start`. */
export function describeUnusedUpdates(versions: readonly { readonly name: string; readonly to: string }[]): string {
  return `the update to ${formatShortList(versions.map(({ name, to }) => `${name} ${to}`))}, which had never run before this start`;
}

/** Hands the unused updates over to the refresh, which verifies them. They keep their copy until then. */
export function scheduleVerification(record: MachineRecord, atMs: number): MachineRecord {
  const { versionsAwaitingRestart: unused = [], ...rest } = record;
  const { title, recheck, lastTurn } = record;
  // The pending check has the older baseline.
  if (recheck?.unusedUpdate !== undefined) return { ...rest, recheck: { ...recheck, atMs } };
  const copy = findCopyBeforeUnusedUpdate(record)?.name;
  const run = unused[0]?.run ?? lastTurn?.run ?? '';
  const unusedUpdate = describeUnusedUpdates(unused);
  return { ...rest, recheck: { run, title, atMs, copies: copy === undefined ? [] : [copy], holdsCopy: true, unusedUpdate } };
}

/**
 * Notes that somebody else has restarted the machine or its services.
 *
 * @param hasStarted - True if the first unused update is known to have run, even if the machine needs another restart by now.
 */
export function noteUpdatesInUse(record: MachineRecord, { rows }: Inventory, hasStarted: boolean, nowMs: number): MachineRecord {
  const { copyBeforeRestart: _copy, ...rest } = record;
  const { title, lastTurn, recheck, versionsAwaitingRestart: unused = [] } = record;
  const [first] = unused;
  if (first === undefined || record.isGone === true || (recheck?.holdsCopy === true && recheck.run !== first.run)) return record;
  const row = rows.find((other) => other.title === title);
  const isFresh = row?.readError === undefined && (row?.reading?.readAtMs ?? 0) > (lastTurn?.atMs ?? 0);
  const reasons = isFresh ? row?.reading?.restartReasons : undefined;
  if (reasons?.known === true && reasons.value.length === 0) return scheduleVerification(rest, nowMs);
  if (!hasStarted || lastTurn === undefined) return record;
  // The last turn may have replaced any of the packages again.
  const earlier = unused.filter(({ run }) => run !== lastTurn.run);
  return {
    ...scheduleVerification({ ...rest, versionsAwaitingRestart: earlier }, nowMs),
    versionsAwaitingRestart: unused.map((version) => ({ ...version, run: lastTurn.run })),
  };
}
