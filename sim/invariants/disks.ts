/** Checks that no guest loses a disk, and that the run's writes fill no pool. */
import { listGuestVolumes } from '../cluster/pools.ts';
import { formatThinSnapshotName, volumeGroup } from '../cluster/thin-pool.ts';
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
  return findFirstViolation(facts, 'rollback.doomed', ({ title, why, forMs }) =>
    forMs > onItsWayMs ? `a rollback of ${title} began although it could not end: ${why}` : undefined,
  );
}

export function checkPoolsNotFilled({ world, facts, config }: RunHistory): string | undefined {
  if (config.limits.pool_free_mib === 0) return undefined;
  return (
    findFirstViolation(facts, 'snapshot.fills-metadata', ({ title, storage, node, forMs }) =>
      forMs > onItsWayMs ? `a snapshot of ${title} filled the metadata of storage ${storage} on ${node}` : undefined,
    ) ?? world.storages.overflows[0]
  );
}
