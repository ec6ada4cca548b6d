/** Copies what decides whether a guest gets a snapshot or a backup: its support for snapshots, and its backups on the storage that it names. */
import { findNewest } from '../../../src/gates/backups/backup-before-update.ts';
import { formatGuestTitle } from '../../../src/model/guests/guest.ts';
import { omitUndefined } from '../../../src/model/omit-undefined.ts';
import type { InspectedSystem } from '../../../src/model/plan/planning-record.ts';
import { findPlannedBackup, findPlannedRollbackLimits, findReasonForNoSnapshot } from '../../../src/model/plan/protection.ts';
import type { RollbackLimits } from '../../../src/model/plan/rollback-limits.ts';
import { valueOrDefault } from '../../../src/model/query-result.ts';
import { isProxrollSnapshot } from '../../../src/stages/os-patching/clients/guest-snapshots.ts';
import { findOwningRun, omitSavedStates } from '../../../src/stages/os-patching/clients/vzdump.ts';
import { MiB, type GuestSpec, type NodeSpec, type WorldSpec } from '../../world/spec.ts';
import type { DiscoveryWithPlan } from '../compare-plans.ts';
import type { DataServer } from '../../../src/model/database-detection/data-servers.ts';
import { listLastingSnapshots } from '../../../src/model/migration/local-disks.ts';

export function addGuestProtectionToWorld(world: WorldSpec, { cluster, plan, record }: DiscoveryWithPlan): WorldSpec {
  const turns = new Map((plan.machines ?? []).map((turn) => [turn.machine, turn]));
  const guests = Object.entries(world.guests ?? {}).map(([vmid, spec]): readonly [string, GuestSpec] => {
    const title = formatGuestTitle({ kind: spec.kind ?? 'qemu', vmid: Number(vmid), name: spec.name ?? '' });
    const turn = turns.get(title);
    const { backups, usedReservationBytes: thickDataBytes = 0 } = record.systems[title] ?? {};
    return [
      vmid,
      {
        ...spec,
        ...(turn === undefined || findReasonForNoSnapshot(turn) === undefined ? {} : { withoutSnapshots: true }),
        ...(turn?.steps.some((step) => step.hasExternalSnapshots) === true ? { zfsSnapshots: ['external'] } : {}),
        ...copyHeldData(spec, turn === undefined ? {} : findPlannedRollbackLimits(turn)),
        ...(thickDataBytes === 0 ? {} : { thickDataBytes }),
        ...(backups === undefined ? {} : copyBackups(spec, backups, world, cluster.takenAtMs)),
      },
    ];
  });
  const nodes = Object.entries(world.nodes).map(([name, spec]) => {
    const own = (plan.machines ?? []).filter(({ steps }) => world.guests?.[steps[0]?.guest?.vmid ?? 0]?.on === name);
    const [paths] = own.flatMap((turn) => findPlannedBackup(turn)?.excludedPaths ?? []);
    const pools = valueOrDefault(cluster.guests, []).flatMap((guest) =>
      guest.node === name ? (record.systems[formatGuestTitle(guest)]?.thinPools ?? []) : [],
    );
    const files = paths === undefined ? {} : { files: { ...spec.files, '/etc/vzdump.conf': `exclude-path: ${paths}\n` } };
    return [
      name,
      {
        ...spec,
        ...files,
        ...copyThinPools(spec, pools),
        ...addFreedRoom(
          spec,
          own.map(({ machine }) => record.systems[machine]?.backups),
        ),
      },
    ] as const;
  });
  return { ...world, nodes: Object.fromEntries(nodes), guests: Object.fromEntries(guests) };
}

/** The copy has no record of proxroll's own backups, so it begins with the room that the run would gain by deleting them. */
function addFreedRoom({ storageRoom }: NodeSpec, backups: readonly InspectedSystem['backups'][]): Partial<NodeSpec> {
  if (storageRoom === undefined) return {};
  const rooms = Object.entries(storageRoom).map(([storage, room]) => {
    const freedBytes = backups.reduce((sum, one) => sum + (one?.storage === storage ? (one.freedBytes ?? 0) : 0), 0);
    return [storage, { ...room, freeBytes: Math.min(room.totalBytes, room.freeBytes + freedBytes) }] as const;
  });
  return { storageRoom: Object.fromEntries(rooms) };
}

/** None of these has a simulated port, which could make others depend on the guest. */
const servicesByDataServer: Readonly<Record<DataServer, string>> = {
  database: 'mariadb.service',
  'message broker': 'mosquitto.service',
  'sync server': 'syncthing.service',
  'mail server': 'dovecot.service',
  'file server': 'minio.service',
  'secret store': 'vault.service',
  'Kubernetes server': 'k3s.service',
};

/** A share becomes one without a server, which is mounted on demand. The node's own folders are in the copied configuration. */
function copyHeldData({ inside, config = {} }: GuestSpec, { dataServer, outsideData = [] }: RollbackLimits): Partial<GuestSpec> {
  const fstab = inside?.files?.['/etc/fstab'] ?? '';
  const known = [fstab, ...Object.values(config)].join(' ').split(/[\s,]/);
  const paths = outsideData.map((path) => path.replaceAll(' ', '\\040')).filter((path) => path.startsWith('/') && !known.includes(path));
  if (dataServer === undefined && paths.length === 0) return {};
  const shares = paths.map((path) => `share ${path} 9p noauto,x-systemd.automount 0 0\n`).join('');
  return {
    inside: {
      ...inside,
      ...(dataServer === undefined ? {} : { services: [...(inside?.services ?? []), servicesByDataServer[dataServer]] }),
      ...(shares === '' ? {} : { files: { ...inside?.files, '/etc/fstab': `${fstab}${shares}` } }),
    },
  };
}

/** Each pool gets its threshold as a profile, which has the same effect as lvm.conf. */
function copyThinPools({ thinMetadataPercent }: NodeSpec, pools: NonNullable<InspectedSystem['thinPools']>): Partial<NodeSpec> {
  const byStorage = (getValue: (pool: (typeof pools)[number]) => number): Record<string, number> =>
    Object.fromEntries(pools.map((pool) => [pool.storage, getValue(pool)]));
  if (pools.length === 0) return {};
  return {
    thinMetadataPercent: { ...thinMetadataPercent, ...byStorage(({ metadataPercent }) => metadataPercent) },
    thinMetadataMib: byStorage(({ limits }) => Math.ceil(limits.metadataBytes / MiB)),
    thinProfileThreshold: byStorage(({ limits }) => limits.thresholdPercent),
  };
}

/** A backup server stores only what has changed, and the size of a first backup is unknown. Both are assumed to fit. */
function copyBackups(
  { backup = 'none', kind = 'qemu' }: GuestSpec,
  { storage, listed }: NonNullable<InspectedSystem['backups']>,
  { storages }: WorldSpec,
  nowMs: number,
): Partial<GuestSpec> {
  const own = omitSavedStates(valueOrDefault(listed, [])).filter((volume) => volume.kind === kind && volume.isCorrupt !== true);
  return {
    // The guest's last backup is among the listed ones if it is on this storage, so only its log is kept.
    backup: backup === 'none' || (backup.storage ?? storage) !== storage ? backup : { ...backup, deleted: true },
    otherBackups: own.map((volume) => ({
      storage,
      ageMs: Math.max(0, nowMs - volume.atMs),
      // The copy has no record of proxroll's own backups, so it could not delete one to stay within a limit.
      ...omitUndefined({ archiveBytes: volume.bytes, protected: (volume.isProtected && findOwningRun(volume) === undefined) || undefined }),
    })),
    archiveBytes: (storages?.[storage]?.type === 'pbs' ? undefined : findNewest(own)?.bytes) ?? MiB,
  };
}

export function listAssumptionsAboutBackups({ cluster, plan: { machines = [] }, record }: DiscoveryWithPlan): readonly string[] {
  const backedUp = machines.filter((turn) => findPlannedBackup(turn) !== undefined);
  const hasSnapshots = valueOrDefault(cluster.guests, []).some((guest) => listLastingSnapshots(guest, cluster).some(isProxrollSnapshot));
  const history = hasSnapshots ? ['the history of the snapshots from earlier runs, so the rehearsal deletes none of them'] : [];
  if (backedUp.length === 0) return history;
  return [
    ...history,
    'the duration and size of backups; each takes under two minutes, is as large as the last one, and replaces no earlier one',
    ...backedUp.flatMap(({ machine }) => {
      const listed = record.systems[machine]?.backups?.listed;
      return listed?.known === false ? `${machine}: its existing backups (${listed.why}); none is assumed` : [];
    }),
  ];
}
