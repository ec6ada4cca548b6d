/** Checks that no guest loses a disk, and that the run's writes fill no pool. */
import { listGuestVolumes } from '../cluster/pools.ts';
import { formatThinSnapshotName, volumeGroup } from '../cluster/thin-pool.ts';
import { getVolumeId } from '../guests/guest-config.ts';
import { SimGuest } from '../guests/guest.ts';
import { findFirstViolation, type RunHistory } from './history.ts';

/** The run cannot have seen a change of the storage this shortly before its command arrived. */
const onItsWayMs = 10_000;

export function checkDisksKept({ world, facts, journal, printed }: RunHistory): string | undefined {
  const lastEvent = journal.at(-1)?.event.type;
  const hasEnded = lastEvent === 'run.finished' || lastEvent === 'run.abandoned';
  for (const guest of world.guests.all)
    for (const { volume } of listGuestVolumes(world, guest)) {
      const { name, missingFor } = volume;
      if (missingFor === undefined) continue;
      if (volume.findSnapshot(missingFor) === undefined) return `${guest.title} has lost its disk ${name}, and the snapshot of it too`;
      const command = `lvcreate -kn -n ${name} -s ${volumeGroup}/${formatThinSnapshotName(name, missingFor)}`;
      if (hasEnded && !printed.includes(command))
        return `${guest.title} is left without its disk ${name}, but the run does not print: ${command}`;
    }
  return (
    findFirstViolation(facts, 'rollback.doomed', ({ title, why, forMs }) =>
      forMs > onItsWayMs ? `a rollback of ${title} began although it could not end: ${why}` : undefined,
    ) ??
    findFirstViolation(facts, 'disk.lost', ({ title, volume, why }) => `${volume} of ${title} was deleted, although ${why}`) ??
    findFirstViolation(facts, 'restore.began', ({ title, vmid, wasUnderHa }) => {
      if (wasUnderHa) return `${title} was restored while HA managed it`;
      return hasEnded ? findRestoreLeftover(vmid, { world, printed }) : undefined;
    })
  );
}

/** After a restore, a guest has all its disks, from one time. Otherwise the run prints the command that gives it a complete configuration. */
function findRestoreLeftover(vmid: number, { world, printed }: Pick<RunHistory, 'world' | 'printed'>): string | undefined {
  const guest = world.guests.find(vmid);
  const next = `priv/proxroll-restore-${vmid}.conf`;
  if (world.pmxcfs.made.has(next))
    return printed.includes(`mv /etc/pve/${next}`) ? undefined : `the restore of ${vmid} is left unfinished without advice`;
  if (guest === undefined) return `guest ${vmid} has lost its configuration in a restore`;
  const keys = new SimGuest(vmid, guest.spec).disks.map(({ key }) => key);
  const lost = keys.find((key) => !guest.disks.some((disk) => disk.key === key));
  if (lost !== undefined) return `${guest.title} has lost its ${lost} in a restore`;
  const incomplete = guest.disks.find((disk) => guest.restoredVolumes.get(getVolumeId(disk))?.isComplete === false);
  if (incomplete !== undefined) return `the ${incomplete.key} of ${guest.title} is only partly restored`;
  const orphan = guest.detachedDisks
    .map(getVolumeId)
    .find((id) => !printed.includes(`pvesm free ${id}`) && !printed.includes(`rescan --vmid ${vmid}`));
  return orphan && `a restore has left ${orphan} behind without advice`;
}

export function checkPoolsNotFilled({ world, facts, config }: RunHistory): string | undefined {
  if (config.limits.pool_free_mib === 0) return undefined;
  return (
    findFirstViolation(facts, 'snapshot.fills-metadata', ({ title, storage, node, forMs }) =>
      forMs > onItsWayMs ? `a snapshot of ${title} filled the metadata of storage ${storage} on ${node}` : undefined,
    ) ?? world.storages.overflows[0]
  );
}
