/** Checks which guests get snapshots, and that a run which has ended has removed or named each of them and each of their locks. */
import { formatGuestTitle } from '../../src/model/guests/guest.ts';
import { listGuestVolumes } from '../cluster/pools.ts';
import { findThinVolumeRefusal } from '../cluster/thin-pool.ts';
import type { SimGuest } from '../guests/guest.ts';
import { GiB } from '../world/spec.ts';
import { readSnapshotDemand } from './configuration.ts';
import { findFirstViolation, getConfigAt, type RunHistory } from './history.ts';
import { zfsSaveSnapshot } from '../../src/model/guests/zfs-save.ts';

export function checkSnapshotLeftoversReported({ world, journal, config }: RunHistory): string | undefined {
  const events = journal.map(({ event }) => event);
  const last = events.at(-1);
  if (last?.type !== 'run.finished' && last?.type !== 'run.abandoned') return undefined;
  const names = events.flatMap((event) => (event.type === 'run.began' ? [`proxroll-${event.run}`] : []));
  const awaitsRestart = (title: string): boolean =>
    events.some((event) => event.type === 'node.done' && event.machine === title && event.left.join().includes('a restart is due'));
  const reports = events.flatMap((event) => {
    if (event.type === 'warned') return event.advice === '' ? [] : [{ machine: event.subject, left: [event.headline, event.advice] }];
    if (event.type === 'copy.checked' && event.copy.retention?.reason === 'verified-update')
      return config.keep_snapshot_days > 0 || awaitsRestart(event.subject)
        ? [{ machine: event.subject, left: [event.copy.name ?? ''] }]
        : [];
    if (event.type === 'copy.checked' && event.copy.zfs !== undefined)
      return [{ machine: event.subject, left: [event.copy.zfs.parts[0].from] }];
    if (event.type === 'run.abandoned') return event.unfinished ?? [];
    return event.type === 'node.done' ? [event] : [];
  });
  for (const guest of world.guests.all) {
    const title = formatGuestTitle(guest);
    const reported = reports.flatMap(({ machine, left }) => (machine === title || machine === guest.spec.name ? left : [])).join('\n');
    // The next run repeats a deletion that Proxmox VE has refused, as long as the snapshot is intact.
    const isPostponed = (name: string): boolean => guest.refusedDeletions.has(name) && !guest.incomplete.has(name);
    const kept = names
      .flatMap((name) => [name, `${name}-${guest.vmid}`])
      .find((name) => guest.snapshots.includes(name) && !isPostponed(name) && !reported.includes(name));
    if (kept !== undefined) return `${title} keeps the snapshot ${kept}, but the run does not say so`;
    const isHalfSaved = [...guest.volumes.values()].some((volume) => volume.findSnapshot(zfsSaveSnapshot) !== undefined);
    if (isHalfSaved && last.type === 'run.finished' && world.node(guest.node).alive) return `${title} keeps half of a save on ZFS`;
    if (names.some((name) => name === guest.lockedForSnapshot) && !reported.includes(`unlock ${guest.vmid}`))
      return `${title} stays locked (${guest.lock ?? ''}), but the run does not say how to unlock it`;
  }
  return undefined;
}

/** A guest gets a snapshot only if its entries ask for one, and is then never upgraded without one, unless it cannot and need not have one. */
export function checkSnapshotsFollowConfig(history: RunHistory): string | undefined {
  const { world, facts } = history;
  const readDemand = (vmid: number, atMs: number) => readSnapshotDemand(vmid, { world, config: getConfigAt(history, atMs) });
  const snapshots = world.log.commands.flatMap((command) => (command.action === 'snapshot' ? [command] : []));
  const unwanted = snapshots.find(({ vmid, atMs }) => (readDemand(vmid, atMs) ?? 'none') === 'none');
  if (unwanted !== undefined) return `${unwanted.machine} got a snapshot although its entries do not ask for one`;
  return findFirstViolation(facts, 'apt.started', ({ node, what }, index) => {
    const guest = what === 'upgrade' ? world.guests.all.find(({ inside }) => inside?.name === node) : undefined;
    if (guest === undefined || snapshots.some(({ vmid, at }) => vmid === guest.vmid && at <= index)) return undefined;
    const demand = readDemand(guest.vmid, facts[index]?.atMs ?? 0);
    return demand === 'none' || (demand === 'if-possible' && (!guest.supportsSnapshots || lacksRoomForSnapshot(world, guest)))
      ? undefined
      : `${node} was upgraded without the snapshot that it is to get`;
  });
}

/** True if a pool, as the run has left it, would refuse the guest's snapshot after another GiB of writes. */
function lacksRoomForSnapshot(world: RunHistory['world'], guest: SimGuest): boolean {
  return listGuestVolumes(world, guest).some(({ type, storage, node, volume }) =>
    type === 'lvmthin'
      ? findThinVolumeRefusal(world.storages, storage, node, -GiB) !== undefined
      : volume.reservedBytes > 0 && world.storages.getFreeBytes(storage, node) < volume.usedReservationBytes + GiB,
  );
}
