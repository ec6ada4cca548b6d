/** Finds what a machine's fixes wait for outside that machine: an unfinished run, or another machine. */
import { getLeadNode } from '../config/node-settings.ts';
import { findReservation } from '../engine/paused-runs/reservations.ts';
import type { ScheduleEnvironment } from '../engine/schedules/timer-state.ts';
import { readLatestAndUnfinishedRuns } from '../engine/stored-runs/stored-runs.ts';
import type { Judgement } from '../model/inventory/exposure-rule.ts';
import type { InventoryRow } from '../model/inventory/inventory.ts';
import type { Reservation } from '../model/run/reservation.ts';
import type { StateStore } from '../ports/store.ts';
import { readRecordSummary } from '../engine/records/record-store.ts';
import { listDamagedVmids } from '../gates/kernels/damaged-guests.ts';
import { readRecordedTrials } from '../stages/pve/discovery/kernels/update-trials.ts';

interface PausedRuns {
  readonly runs: readonly Reservation[];
  /** Finds the run that keeps other runs away from a machine. */
  readonly findForRow: (row: InventoryRow) => Reservation | undefined;
}

export async function readPausedRuns(store: StateStore): Promise<PausedRuns> {
  const states = (await readLatestAndUnfinishedRuns(store)).flatMap((stored) => (stored.readable ? [stored.state] : []));
  const reservations = states.flatMap((state) => findReservation(state) ?? []);
  // Only a plan knows which machines wait because of their storage or their vote.
  const skipped = states.flatMap(({ plan }) => plan?.skippedMachines ?? []).filter(({ isReserved }) => isReserved === true);
  const findForRow = (row: InventoryRow): Reservation | undefined =>
    reservations.find((reservation) => isRowReserved(row, reservation)) ??
    reservations.find(({ hasNodeWork }) => hasNodeWork && skipped.some(({ subject }) => subject === row.title));
  return { runs: reservations, findForRow };
}

function isRowReserved({ kind, title, node = '', vmid = 0 }: InventoryRow, { hasNodeWork, nodes, vmids, machines }: Reservation): boolean {
  return kind === 'node' ? hasNodeWork : nodes.includes(node) || vmids.includes(vmid) || machines.includes(title);
}

/** Returns the title of a damaged guest for which updates of nodes wait. */
export async function readAwaitedGuest(store: StateStore): Promise<string | undefined> {
  const vmids = listDamagedVmids(await readRecordedTrials(store));
  const { machines } = vmids.length === 0 ? { machines: [] } : await readRecordSummary(store);
  return machines.find(({ guest }) => guest !== undefined && vmids.includes(guest.vmid))?.title;
}

/** A fix that has failed elsewhere needs no such link, because the run opens a problem for each machine that waits for it. */
export function findAwaitedMachine(
  { exposure, cause }: Judgement,
  config: ScheduleEnvironment['config'],
  awaitedGuest: string | undefined,
): string | undefined {
  if (cause !== 'withheld' || exposure.kind !== 'withheld') return undefined;
  if (exposure.cause === 'damaged-guest') return awaitedGuest;
  return exposure.cause === 'lead-node' ? getLeadNode(config) : undefined;
}
