/** Ends the suspicion against a node's updates once the guests that its turn has left damaged work on it again, or are deleted. */
import type { Runtime } from '../../engine/context/runtime.ts';
import { readMachineRecords } from '../../engine/records/record-store.ts';
import { readRun } from '../../engine/stored-runs/stored-runs.ts';
import { clearGuestFailures, listFailedReturns } from '../../gates/canaries/guest-failures.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { isKnownToBeRunning } from '../../model/guests/guest.ts';
import { listKernelRecords } from '../../model/kernels/update-trials.ts';
import { listUnpassedTurns } from '../../model/records/machine-record.ts';
import { ignoreDiskFullError } from '../../ports/store.ts';
import { changeUpdateTrials } from '../../stages/pve/discovery/kernels/update-trials.ts';
import { forgetKernelWaysBack } from '../../gates/kernels/damaged-guests.ts';

export async function clearFailuresOfRepairedGuests({ ports }: Runtime, cluster: ClusterState): Promise<void> {
  if (!cluster.guests.known) return;
  const guests = cluster.guests.value;
  const runs = new Set([
    ...listKernelRecords(cluster).flatMap(({ run, failure }) => (failure?.guests === undefined ? [] : run)),
    ...listFailedReturns(cluster).map(({ returnedInRun }) => returnedInRun),
  ]);
  for (const run of runs) {
    const stored = await readRun(ports.store, run);
    if (!stored.readable || stored.state.phase !== 'finished') continue;
    const { machine, unrecoveredGuests = [] } = stored.state.nodesDone.find((turn) => turn.unrecoveredGuests !== undefined) ?? {};
    const records = await readMachineRecords(ports.store, cluster);
    const isOpen = (vmid: number): boolean =>
      records.some((record) => record.guest?.vmid === vmid && !record.isGone && listUnpassedTurns(record).some((turn) => turn.run === run));
    // The record of a failure names only one guest of each kind, which stands for the others.
    if (unrecoveredGuests.some(({ vmid }) => isOpen(vmid))) continue;
    const settled = unrecoveredGuests.filter(({ vmid }) =>
      guests.every((guest) => guest.vmid !== vmid || (guest.node === machine && isKnownToBeRunning(guest))),
    );
    // A guest that works on another node does not clear the kernel, but needs no way back either.
    const isDown = guests.some((guest) => !isKnownToBeRunning(guest) && unrecoveredGuests.some(({ vmid }) => vmid === guest.vmid));
    await ignoreDiskFullError(
      changeUpdateTrials(ports, (trials) =>
        clearGuestFailures(
          forgetKernelWaysBack(trials, (record) => record.run === run && !isDown),
          cluster,
          (other, { vmid }) => other === machine && settled.some((guest) => guest.vmid === vmid),
        ),
      ),
    );
  }
}
