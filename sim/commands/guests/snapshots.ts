/**
 * Simulates `snapshot`, `delsnapshot` and `rollback` of `qm` and `pct` (recordings `qm-snapshot`,
 * `qm-delsnapshot` and `qm-rollback-not-last`).
 */
import type { SimGuest, SnapshotLock } from '../../guests/guest.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { captureSystemState } from '../../hosts/system-state.ts';
import { runAsGuestTask, findLocalGuestOrFail, failIfGuestActionRefused, type GuestCommandArgs } from './guest-command.ts';
import { listGuestVolumes, type PoolVolume } from '../../cluster/pools.ts';
import {
  checkRollbackIsPossible,
  deleteVolumeSnapshots,
  listRollbackSteps,
  predictRollbackFailure,
  snapshotVolumes,
  type StorageTask,
} from '../../guests/volume-snapshots.ts';
import { findTpmDeletionRefusal } from './tpm-state.ts';
import { getLastReplicationMs } from '../../cluster/replication.ts';

type Kind = SimGuest['kind'];

export async function simulateSnapshotCreate(
  process: SimProcess,
  kind: Kind,
  { operands: [vmid, name = ''], options }: GuestCommandArgs,
): Promise<number> {
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 2;
  const refusalCode = failIfGuestActionRefused(process, guest, 2);
  if (refusalCode !== undefined) return refusalCode;
  if (guest.snapshots.includes(name)) return process.fail(255, `snapshot name '${name}' already used`);
  if (!guest.supportsSnapshots) return process.fail(255, 'snapshot feature is not available');
  const volumes = listGuestVolumes(process.world, guest);
  recordFullMetadata(process, volumes);
  const [disk] = guest.disks;
  if (kind === 'qemu' && disk !== undefined)
    process.out(`snapshotting 'drive-${disk.key}' (${disk.storage}:${guest.vmid}/vm-${guest.vmid}-disk-0.qcow2)`);
  process.world.log.recordCommand({ action: 'snapshot', ...guest.commandTarget });
  guest.addSnapshot(name, Math.floor((process.world.timers.now() + process.node.clockOffsetMs) / 1000), options['description']);
  guest.incomplete.set(name, 'prepare');
  const take = async (): Promise<string | undefined> => {
    const error = await snapshotVolumes(toStorageTask(process), volumes, name);
    if (error === undefined) return undefined;
    guest.incomplete.delete(name);
    guest.snapshots = guest.snapshots.filter((other) => other !== name);
    guest.lock = undefined;
    return error;
  };
  return runWithGuestLock(process, guest, name, 'snapshot', [take], () => {
    guest.incomplete.delete(name);
    guest.snapshotTakenAtMs.set(name, process.world.timers.now());
    const restore = guest.keepSystem?.() ?? (guest.inside === undefined ? undefined : captureSystemState(guest.inside));
    if (restore !== undefined) guest.saved.set(name, restore);
  });
}

/** Source: `update_snapshot_config` in PVE::API2::LXC::Snapshot and PVE::API2::Qemu. */
export function simulateSnapshotUpdate(
  process: SimProcess,
  kind: Kind,
  vmid: string | undefined,
  name: string,
  description: string,
): number {
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 2;
  const refusalCode = failIfGuestActionRefused(process, guest, 2);
  if (refusalCode !== undefined) return refusalCode;
  if (!guest.snapshots.includes(name)) return process.fail(255, `snapshot '${name}' does not exist`);
  guest.describeSnapshot(name, description);
  return 0;
}

/** Deletes a snapshot. An incomplete one needs `--force`, because some of its volumes are missing. */
export async function simulateSnapshotDelete(
  process: SimProcess,
  kind: Kind,
  { operands: [vmid, name = ''], options }: GuestCommandArgs,
): Promise<number> {
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 2;
  if (process.world.corosync.quorate(process.node)) guest.refusedDeletions.add(name);
  const refusalCode = failIfGuestActionRefused(process, guest, 2);
  if (refusalCode !== undefined) return refusalCode;
  if (!guest.snapshots.includes(name)) return process.fail(255, `snapshot '${name}' does not exist`);
  if (await isHeldBySync(process, guest)) return process.fail(255, 'Failed to obtain guest migration lock - replication running?');
  const waitingJob = listSyncTimesMs(process, guest).findIndex((atMs) => atMs <= (guest.replicationBaseLostAtMs ?? 0));
  if (waitingJob !== -1 && options['force'] === undefined)
    return process.fail(255, `snapshot '${name}' needed by replication job '${guest.vmid}-${waitingJob}' - run replication first`);
  const tpmRefusal = findTpmDeletionRefusal(process, guest, name);
  if (tpmRefusal !== undefined) return process.fail(255, tpmRefusal);
  guest.refusedDeletions.delete(name);
  const volumes = listGuestVolumes(process.world, guest);
  const isIncomplete = guest.incomplete.has(name);
  guest.incomplete.set(name, 'delete');
  if (isIncomplete && options['force'] === undefined) {
    guest.lock = 'snapshot-delete';
    guest.lockedForSnapshot = name;
    return process.fail(255, `no snapshot ${name} on its disks`);
  }
  const remove = () => deleteVolumeSnapshots(toStorageTask(process), volumes, name, options['force'] !== undefined);
  return runWithGuestLock(process, guest, name, 'snapshot-delete', [remove], () => {
    guest.incomplete.delete(name);
    guest.snapshots = guest.snapshots.filter((other) => other !== name);
  });
}

/** Rolls a guest back. A running guest is stopped and stays stopped. */
export async function simulateSnapshotRollback(
  process: SimProcess,
  kind: Kind,
  { operands: [vmid, name = ''] }: GuestCommandArgs,
): Promise<number> {
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 2;
  const refusalCode = failIfGuestActionRefused(process, guest, 2);
  if (refusalCode !== undefined) return refusalCode;
  if (!guest.snapshots.includes(name)) return process.fail(255, `snapshot '${name}' does not exist`);
  if (guest.incomplete.has(name)) return process.fail(255, 'unable to rollback to incomplete snapshot (snapstate = prepare)');
  const isByOperator = process.world.log.isOperatorTyping;
  if (await isHeldBySync(process, guest))
    return process.fail(255, `can't lock file '/var/lock/pve-manager/pve-migrate-${guest.vmid}' - got timeout`);
  const volumes = listGuestVolumes(process.world, guest);
  if (!isByOperator) recordDoomedRollback(process, volumes, name);
  const refusal = await checkRollbackIsPossible(toStorageTask(process), volumes, name);
  if (refusal !== undefined) return process.fail(255, refusal);
  if ([guest.replicatesUntilMs, ...listSyncTimesMs(process, guest)].some((atMs) => atMs > (guest.snapshotTakenAtMs.get(name) ?? 0)))
    guest.replicationBaseLostAtMs = process.world.timers.now();
  const { title } = guest;
  const lastRanMs = guest.up ? process.world.timers.now() : guest.changedAtMs;
  const lostMs = lastRanMs - (guest.snapshotTakenAtMs.get(name) ?? 0);
  if (!isByOperator) process.world.log.recordCommand({ action: 'rollback', ...guest.commandTarget });
  // Repeating a rollback loses nothing if the guest has not run since the last one.
  process.world.log.record({
    type: 'guest.went-back',
    vmid: guest.vmid,
    title,
    wasWell:
      !(guest.isFreshlyRolledBack && guest.rolledBackTo === name) &&
      isGuestHealthy(guest) &&
      (guest.restartDamage?.kind ?? 'resolver') === 'resolver',
    wasUnderHa: process.world.ha.manages(guest),
    lostMs,
    isSaved: isLastStateSaved(process, guest),
  });
  process.world.guests.halt(guest, 'rollback');
  const steps = volumes.flatMap((found) => listRollbackSteps(toStorageTask(process), found, name));
  return runWithGuestLock(process, guest, name, 'rollback', steps, () => {
    guest.saved.get(name)?.();
    guest.setParentSnapshot(name);
    guest.rolledBackTo = name;
    guest.isFreshlyRolledBack = true;
  });
}

export function isLastStateSaved({ world }: SimProcess, guest: SimGuest): boolean {
  if (guest.up) return false;
  const stop = world.log.entries.filter(({ event }) => event.type === 'guest.stopped' && event.vmid === guest.vmid).at(-1);
  const backups = world.backups.all.filter(({ vmid, bytes }) => vmid === guest.vmid && bytes !== undefined);
  const times = [...guest.snapshots.flatMap((name) => guest.snapshotTakenAtMs.get(name) ?? []), ...backups.map(({ atMs }) => atMs)];
  return times.some((atMs) => atMs >= (stop?.atMs ?? world.beganMs));
}

function toStorageTask(process: SimProcess): StorageTask {
  return { world: process.world, isByOperator: process.isByOperator, log: (line) => process.out(line) };
}

/** A snapshot and the writes after it take about this much of a thin pool's metadata. */
const snapshotMetadataPercent = 2;

function recordFullMetadata({ world }: SimProcess, volumes: readonly PoolVolume[]): void {
  for (const { guest, storage, node } of volumes) {
    const { metadataPercent, disturbedAtMs } = world.storages.getPool(storage, node);
    if (metadataPercent + snapshotMetadataPercent < 100) continue;
    world.log.record({
      type: 'snapshot.fills-metadata',
      title: guest.title,
      storage,
      node: node.name,
      forMs: world.timers.now() - disturbedAtMs,
    });
  }
}

function recordDoomedRollback({ world }: SimProcess, volumes: readonly PoolVolume[], name: string): void {
  for (const found of volumes) {
    const why = predictRollbackFailure(world, found, name);
    if (why === undefined) continue;
    const disturbedAtMs = Math.max(found.volume.disturbedAtMs, world.storages.getPool(found.storage, found.node).disturbedAtMs);
    world.log.record({ type: 'rollback.doomed', title: found.guest.title, why, forMs: world.timers.now() - disturbedAtMs });
  }
}

/** Proxmox VE waits ten seconds for the lock of a running sync. */
async function isHeldBySync(process: SimProcess, guest: SimGuest): Promise<boolean> {
  const leftMs = guest.replicatesUntilMs - process.world.timers.now();
  if (leftMs > 0) await process.wait(Math.min(leftMs, 10_000));
  return leftMs > 10_000;
}

/** A job that has never run has the time 0. */
function listSyncTimesMs({ world }: SimProcess, guest: SimGuest): readonly number[] {
  return [...guest.replicas.keys()].map((target) => getLastReplicationMs(world, guest, target) ?? 0);
}

/** This is the default of `deadlines.rejoin`. */
const maxHealthyStartMs = 20 * 60_000;

/** Returns whether the guest's services, containers and packages were all healthy when it last ran. */
function isGuestHealthy({ inside, hangs, spec, node, failsToStart, failsToStartOn, isStartBrokenOn }: SimGuest): boolean {
  if (inside === undefined || hangs || failsToStart || failsToStartOn === node) return false;
  if (isStartBrokenOn?.(inside) === true || inside.starts.crashLoops.size > 0) return false;
  const { services, enabledServices, startedByHand, containers = [], apt } = inside;
  const restarted = (spec.inside?.containers ?? []).filter((name) => !startedByHand.includes(name));
  const isDpkgHealthy = apt.states.size === 0 && !apt.interrupted;
  const isOnlySlow = (name: string): boolean =>
    (inside.serviceStartMs.get(name) ?? Number.POSITIVE_INFINITY) < maxHealthyStartMs && inside.startingServices.includes(name);
  return (
    isDpkgHealthy && enabledServices.every((name) => services.includes(name) || isOnlySlow(name)) && containers.length >= restarted.length
  );
}

/** The first text is from a real host. The others stand for any error of the storage. */
const failureTexts: Readonly<Record<SnapshotLock, (vmid: number) => string>> = {
  snapshot: (vmid) => `VM ${vmid} qmp command 'query-savevm' failed - The command query-savevm has not been found`,
  'snapshot-delete': () => 'the storage could not delete the snapshot',
  rollback: () => 'the storage could not roll back a disk',
};

/**
 * Locks the guest while the storage's steps run, evenly spread over the operation's time. If one fails or the node loses power, the change
 * stays incomplete and the lock remains.
 */
function runWithGuestLock(
  process: SimProcess,
  guest: SimGuest,
  name: string,
  lock: SnapshotLock,
  steps: readonly (() => Promise<string | undefined>)[],
  commit: () => void,
): Promise<number> {
  const { timers, latencies, tasks } = process.world;
  const { node } = process;
  const { bootId } = node;
  guest.lock = lock;
  guest.lockedForSnapshot = name;
  const failures = guest.failingSnapshotOperations.get(lock) ?? 0;
  if (failures > 0) {
    guest.failingSnapshotOperations.set(lock, failures - 1);
    return process.wait(latencies.snapshotMs).then(() => process.fail(255, failureTexts[lock](guest.vmid)));
  }
  const work = async (): Promise<string> => {
    const ms = process.world.around('guests', latencies.snapshotMs);
    const stepMs = Math.floor(ms / Math.max(1, steps.length));
    for (let index = 0; index === 0 || index < steps.length; index++) {
      await new Promise<void>((resolve) => void timers.after(index < steps.length - 1 ? stepMs : ms - index * stepMs, resolve));
      if (node.bootId !== bootId || node.power === 'off') return 'unexpected status';
      const error = await steps[index]?.();
      if (error !== undefined) return error;
    }
    commit();
    guest.lock = undefined;
    return 'OK';
  };
  return runAsGuestTask(process, undefined, async () => {
    const task = tasks.start(
      node,
      `${guest.kind === 'qemu' ? 'qm' : 'vz'}${lock === 'snapshot-delete' ? 'delsnapshot' : lock}`,
      `${guest.vmid}`,
    );
    const status = await work();
    tasks.end(task, status);
    return status;
  });
}
