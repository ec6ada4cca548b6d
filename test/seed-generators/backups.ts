/** Adds `backup`, `snapshot: if-possible` and containers that cannot have a snapshot to a random world, and faults to their backups. */
import { SeededRandom, type RandomStream } from '../../sim/runtime/random.ts';
import { GiB, type GuestSpec, type OsSpec, type StorageSpec, type WorldSpec } from '../../sim/world/spec.ts';
import type { SeedWorld } from './world.ts';

type Entries = Readonly<Record<string, object>>;

const hourMs = 3_600_000;
/** It gives a guest something to install with `upgrade: security` too. */
const securityUpdate = { name: 'curl', from: '8.14.1-2', to: '8.14.1-2+deb13u1', origin: 'Debian-Security:13/stable-security' };
const addedVmids = [880, 881];

export function addBackupSettings(drawn: SeedWorld, stream: RandomStream, drawSystem: (stream: RandomStream) => OsSpec): SeedWorld {
  const { world, config } = drawn;
  const servers = Object.entries(world.storages ?? {}).flatMap(([id, { type }]) => (type === 'pbs' ? [id] : []));
  const storage = stream.pick(['dumps', ...servers, ...servers]);
  const added = addedVmids
    .slice(0, 1 + stream.int(2))
    .map((vmid) => [vmid, drawContainer(vmid, stream.pick(Object.keys(world.nodes)), storage, stream, drawSystem(stream))] as const);
  const written = config['guests'] as { readonly patch?: Entries; readonly policy?: object };
  const change = (entries: Entries = {}, isGuest: (entry: object) => boolean): Entries =>
    Object.fromEntries(
      Object.entries(entries).map(([key, entry]) => [
        key,
        isGuest(entry) && stream.chance(0.5) ? { ...entry, ...drawSettings(storage, stream) } : entry,
      ]),
    );
  const guests = {
    ...written,
    policy: { ...written.policy, ...Object.fromEntries(added.map(([vmid]) => [vmid, 'shutdown'])) },
    patch: {
      ...change(written.patch, (entry) => typeof entry === 'object'),
      ...Object.fromEntries(added.map(([vmid, { name }]) => [vmid, { name, ...drawSettings(storage, stream) }])),
    },
  };
  const machines = 'machines' in config ? { machines: change(config['machines'] as Entries, (entry) => 'vmid' in entry) } : {};
  return {
    ...drawn,
    world: {
      ...world,
      storages: { ...world.storages, dumps: drawStorage(stream), subvols: { type: 'lvmthin', content: 'rootdir' } },
      guests: { ...world.guests, ...Object.fromEntries(added) },
    },
    config: { ...config, guests, ...machines },
  };
}

function drawSettings(backup: string, stream: RandomStream): object {
  const snapshot = 'if-possible';
  return stream.pick([
    { snapshot },
    { snapshot, backup },
    { snapshot, backup },
    { snapshot, backup },
    { snapshot: true, backup },
    { snapshot: false, backup },
  ]);
}

/** The retention would prune one of the user's backups. Some storages are too full for a backup, or become so with the first. */
function drawStorage(stream: RandomStream): StorageSpec {
  return {
    type: stream.pick(['nfs', 'dir', 'pbs']),
    content: 'backup',
    pruneBackups: stream.pick(['keep-last=1', 'keep-daily=2', 'keep-all=1']),
    ...(stream.chance(0.2) ? { totalBytes: 100 * GiB, usedBytes: stream.pick([96.5, 99.5]) * GiB } : {}),
  };
}

/** On `local`, a backup has to freeze the container. One of the user's backups may have notes that look like proxroll's. */
function drawContainer(vmid: number, on: string, storage: string, stream: RandomStream, inside: OsSpec): GuestSpec {
  const bindMount = { mp0: '/srv/media,mp=/media' };
  const volume = `subvols:vm-${vmid}-disk-1,mp=/data,size=8G`;
  const notes = stream.pick(['nightly', 'before the updates of proxroll run 20260104-0400-7a1c']);
  return {
    ...{
      kind: 'lxc',
      name: `media${vmid}`,
      on,
      onBoot: true,
      memoryBytes: GiB / 2,
      inside: { ...inside, pending: [...(inside.pending ?? []), securityUpdate] },
    },
    ...stream.pick<Partial<GuestSpec>>([
      { storage: 'subvols', config: bindMount },
      { storage: 'subvols', config: { ...bindMount, mp1: stream.pick([volume, `${volume},backup=1`]) } },
      { storage: 'local', config: bindMount },
      { storage: 'local', withoutSnapshots: true },
      { storage: 'subvols' },
    ]),
    // The user's further backups go elsewhere too, because each would save the run its own.
    backup: { storage: 'shared' },
    otherBackups: [
      { storage, ageMs: stream.pick([2, 23.9, 40, 40, 60, 80, 80, 80]) * hourMs },
      { storage, ageMs: 200 * hourMs, notes, protected: stream.chance(0.2) },
    ],
    backupMs: 60_000 * stream.pick([0.5, 0.5, 5, 5, 40]),
  };
}

/** A backup takes too little of a run for faults at random times to meet it often. */
export function drawBackupFaults(seed: number, { guests = {} }: WorldSpec): readonly Readonly<Record<string, unknown>>[] {
  const stream = new SeededRandom(seed).stream('backup faults');
  return addedVmids.flatMap((guest) => {
    const node = guests[guest]?.on;
    if (node === undefined) return [];
    const when = `+${stream.pick([1, 10, 34])}s after backup of guest ${guest} begins`;
    return stream.pick<readonly Readonly<Record<string, unknown>>[]>([
      [],
      [{ when: 'start', guest, 'next-backup': stream.pick(['fails', 'is-killed', 'vanishes']) }],
      [{ when, node, does: 'power-cycles' }],
      [{ when, node, does: 'power-cycles' }],
      [{ when: `guests/ct ${guest} (media${guest})/vzdump done`, kill: 'agent', 'restart-after': '2h' }],
      [{ when, kill: 'agent', 'restart-after': stream.pick(['10s', '20m']) }],
      [{ when, 'storage-fills-up': 'dumps' }],
      [{ when: `guests/ct ${guest} (media${guest})/fetch done`, person: 'starts-backup', guest, takes: '8m' }],
    ]);
  });
}
