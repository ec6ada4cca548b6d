/** Takes the machines that a paused run has reserved out of a stage's selection. */
import { findMachineReservation, toReservedSkip } from '../../../gates/run-control/reservations.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { SkippedMachine } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { MachinePatchSelection } from '../machine/machine.ts';
import type { RunConfig } from '../../../config/run-config.ts';
import { formatGuestTitle } from '../../../model/guests/guest.ts';

/** The reservation replaces any other reason for a skip, such as the unknown state of a guest whose node is down. */
export function skipReservedMachines(
  selection: MachinePatchSelection,
  { reservations }: RunConfig,
  cluster: ClusterState,
): MachinePatchSelection {
  if (reservations === undefined) return selection;
  const guests = new Map(valueOrDefault(cluster.guests, []).map((guest) => [formatGuestTitle(guest), guest]));
  const findSkip = (title: string): SkippedMachine | undefined => {
    const guest = guests.get(title);
    const reservation = findMachineReservation({ title, guest }, reservations, cluster);
    return reservation && { subject: title, ...toReservedSkip(reservation) };
  };
  return {
    machines: selection.machines.filter(({ title }) => findSkip(title) === undefined),
    skippedMachines: [
      ...selection.machines.flatMap(({ title }) => findSkip(title) ?? []),
      ...selection.skippedMachines.map((skipped) => findSkip(skipped.subject) ?? skipped),
    ],
  };
}
