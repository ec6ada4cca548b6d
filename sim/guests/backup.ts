/**
 * Backs up one guest as vzdump does: its lock, its mode, the archive, the retention and the cleanup. The behaviour follows
 * `exec_backup_task` in PVE::VZDump and PVE::VZDump::LXC.
 *
 * A container is frozen unless all volumes in its backup support snapshots. The snapshot of a Btrfs subvolume cannot be mounted, so that
 * backup fails and leaves it behind. A boot removes the lock `backup`, but not the lock of the temporary snapshot. Without quorum, the
 * guest cannot be unlocked. Notifications are not simulated.
 */
import { captureBackupContent, getArchiveBytes, type SimBackup } from '../cluster/backups.ts';
import { listGuestVolumes, type PoolVolume } from '../cluster/pools.ts';
import { selectPrunedBackups, type Retention } from '../cluster/retention.ts';
import type { SimCluster } from '../cluster/cluster.ts';
import type { SimNode } from '../hosts/node.ts';
import { getStorageFolder } from '../hosts/paths.ts';
import { startClientWork } from '../services/client-work.ts';
import type { BackupOwner } from '../world/events.ts';
import { MiB } from '../world/spec.ts';
import type { SimGuest } from './guest.ts';
import { deleteVolumeSnapshots, snapshotVolumes } from './volume-snapshots.ts';

export type BackupMode = 'snapshot' | 'suspend' | 'stop';

export interface BackupRequest {
  readonly storage: string;
  readonly mode: BackupMode;
  readonly compression: string | undefined;
  readonly notesTemplate: string | undefined;
  readonly isProtected: boolean;
  readonly retention: Retention;
  /** False with `--remove 0`. */
  readonly prunes: boolean;
  readonly owner: BackupOwner;
}

export interface BackupWorker {
  readonly world: SimCluster;
  readonly node: SimNode;
  log(line: string): void;
  /** @throws BackupError if the process gets a signal or loses power meanwhile. */
  sleep(ms: number): Promise<void>;
}

export class BackupError extends Error {}
export const signalMessage = 'interrupted by signal';
/** The status of a task whose process has ended without one. */
export const killedMessage = 'unexpected status';

const defaultArchiveMs = 40_000;
const freezeMs = 10_000;
const progressStepMs = 5_000;
/** vzdump reserves this name for the temporary snapshot of a container. */
export const temporarySnapshot = 'vzdump';
const storageTypesWithSnapshots: readonly string[] = ['btrfs', 'drbd', 'lvmthin', 'rbd', 'zfspool'];

/** A container needs snapshots only of the volumes in its backup, so a bind mount is no obstacle. A VM needs none. */
export function resolveBackupMode({ storages }: SimCluster, guest: SimGuest, requested: BackupMode): BackupMode {
  if (!guest.up) return 'stop';
  if (requested !== 'snapshot' || guest.kind === 'qemu') return requested;
  const hasSnapshots = guest.backedUpDisks.every(({ storage }) => storageTypesWithSnapshots.includes(storages.find(storage)?.type ?? ''));
  return hasSnapshots ? 'snapshot' : 'suspend';
}

/** Returns the backup server or NAS that holds a storage, if the world simulates its operating system. */
function findStorageServer({ storages, guests, machines }: SimCluster, id: string): SimNode | undefined {
  const { servedBy, server = '' } = storages.find(id) ?? {};
  return servedBy === undefined ? machines.at(server) : guests.find(servedBy)?.inside;
}

/** A backup server whose datastores are all in maintenance is offline too. */
export function isBackupStorageOnline(world: SimCluster, id: string, node: SimNode): boolean {
  const server = findStorageServer(world, id);
  const modes = world.storages.find(id)?.type === 'pbs' ? [...(server?.serving.stores.values() ?? [])] : [];
  return world.storages.availableOn(id, node) && server?.power !== 'off' && (modes.length === 0 || modes.includes(''));
}

export class GuestBackup {
  readonly #worker: BackupWorker;
  readonly #world: SimCluster;
  readonly #guest: SimGuest;
  readonly #request: BackupRequest;
  readonly #beganMs: number;
  readonly #boots: number;
  #writtenBytes = 0;
  #isKilled = false;

  constructor(worker: BackupWorker, guest: SimGuest, request: BackupRequest) {
    this.#worker = worker;
    this.#world = worker.world;
    this.#guest = guest;
    this.#request = request;
    this.#beganMs = worker.world.timers.now();
    this.#boots = worker.node.boots;
  }

  /** @returns The error, or `undefined` if vzdump reports success. */
  async run(): Promise<string | undefined> {
    const { vmid, kind, title } = this.#guest;
    const { log, backups, timers, ha } = this.#world;
    const { storage, owner } = this.#request;
    const node = this.#worker.node.name;
    const error = await this.#backUp().then(
      () => undefined,
      (cause: unknown) => {
        if (cause instanceof BackupError) return cause.message;
        throw cause;
      },
    );
    log.record({
      type: 'backup.ended',
      vmid,
      title,
      storage,
      owner,
      error: this.#isDead && !this.#isKilled ? 'its node went down' : error,
    });
    if (this.#isDead) return error;
    backups.recordAttempt({ vmid, kind, node, atMs: timers.now(), hasFinished: error === undefined, error });
    if (error === undefined) {
      this.#info(`Finished Backup of VM ${vmid} (${new Date(timers.now() - this.#beganMs).toISOString().slice(11, 19)})`);
      this.#info(`Backup finished at ${this.#world.dateTime(timers.now())}`);
    } else {
      this.#worker.log(`ERROR: Backup of VM ${vmid} failed - ${error}`);
      this.#info(`Failed at ${this.#world.dateTime(timers.now())}`);
    }
    // The HA manager may have been waiting for the lock.
    ha.scheduleRound();
    return error;
  }

  /** A process that was killed or has lost power cleans nothing up. */
  get #isDead(): boolean {
    const { node } = this.#worker;
    return this.#isKilled || node.power === 'off' || node.boots !== this.#boots;
  }

  async #backUp(): Promise<void> {
    const guest = this.#guest;
    const { vmid, kind, title } = guest;
    const { storage, owner } = this.#request;
    this.#checkPreconditions();
    this.#world.backups.recordAttempt({ vmid, kind, node: this.#worker.node.name, atMs: this.#beganMs, hasFinished: false });
    this.#info(`Starting Backup of VM ${vmid} (${kind})`);
    this.#info(`Backup started at ${this.#world.dateTime(this.#beganMs)}`);
    this.#info(`status = ${guest.up ? 'running' : 'stopped'}`);
    if (guest.lock !== undefined) throw new BackupError(`${kind === 'qemu' ? 'VM' : 'CT'} is locked (${guest.lock})`);
    this.#setLock('backup');
    this.#world.log.record({ type: 'backup.started', vmid, title, storage, owner });
    const mode = resolveBackupMode(this.#world, guest, this.#request.mode);
    const usesSnapshot = mode === 'snapshot' && kind === 'lxc';
    const cannotMountSnapshot = usesSnapshot && this.#hasBtrfsSubvolume;
    const restarts = mode === 'stop' && guest.up;
    this.#logPreparation(mode);
    try {
      if (usesSnapshot) await this.#createSnapshot();
      if (cannotMountSnapshot) throw new BackupError("cannot mount subvol snapshots for storage type 'btrfs'");
      if (mode === 'suspend') await this.#freeze();
      if (restarts) this.#world.guests.halt(guest, 'shutdown');
      await this.#writeArchive();
      this.#prune();
    } finally {
      // The clean-up stops when it cannot unmount the snapshot, and so does not delete it.
      if (!this.#isDead) await this.#cleanUp(usesSnapshot && !cannotMountSnapshot, restarts);
    }
  }

  get #hasBtrfsSubvolume(): boolean {
    const { storages } = this.#world;
    return this.#guest.backedUpDisks.some(({ storage, volume }) => storages.find(storage)?.type === 'btrfs' && volume.endsWith('.subvol'));
  }

  #checkPreconditions(): void {
    const { mode, retention, prunes, isProtected, storage } = this.#request;
    if (!this.#guest.exists || this.#guest.node !== this.#worker.node.name)
      throw new BackupError(`unable to find VM '${this.#guest.vmid}'`);
    if (mode === 'stop' && this.#guest.up && this.#world.ha.manages(this.#guest))
      throw new BackupError('Cannot execute a backup with stop mode on a HA managed and enabled Service.');
    const { vmid, kind, node } = this.#guest;
    const protectionError = isProtected ? this.#world.backups.findProtectionError({ storage, node, kind, vmid }) : undefined;
    if (protectionError !== undefined) throw new BackupError(protectionError);
    const limit = [...retention.values()].reduce((sum, count) => sum + count, 0);
    if (limit > 0 && !prunes && !isProtected && this.#listUnprotected().length >= limit)
      throw new BackupError(`There is a max backup limit of ${limit} enforced by the target storage or the vzdump parameters.`);
  }

  #logPreparation(mode: BackupMode): void {
    const { kind, name, up, configLines, backedUpDisks } = this.#guest;
    if (up && mode !== this.#request.mode) {
      this.#info('mode failure - some volumes do not support snapshots');
      this.#info("trying 'suspend' mode instead");
    }
    this.#info(`backup mode: ${mode}`);
    this.#info(`${kind === 'qemu' ? 'VM' : 'CT'} Name: ${name}`);
    if (kind === 'qemu') return;
    this.#info("including mount point rootfs ('/') in backup");
    for (const [key, value] of Object.entries(configLines).filter(([other]) => /^mp\d+$/.test(other))) {
      const mount = `mount point ${key} ('${/(?:^|,)mp=([^,]+)/.exec(value)?.[1] ?? ''}')`;
      if (backedUpDisks.some((disk) => disk.key === key)) this.#info(`including ${mount} in backup`);
      else if (value.startsWith('/')) this.#info(`excluding bind ${mount} from backup (not a volume)`);
      else this.#info(`excluding volume ${mount} from backup (disabled)`);
    }
  }

  /** vzdump gives up its own lock while the snapshot is taken, so a power failure at that moment leaves the lock `snapshot`. */
  async #createSnapshot(): Promise<void> {
    const guest = this.#guest;
    if (guest.snapshots.includes(temporarySnapshot)) this.#info('found old vzdump snapshot (force removal)');
    this.#info("create storage snapshot 'vzdump'");
    const leftovers = this.#listVolumes().filter(({ volume }) => volume.findSnapshot(temporarySnapshot) !== undefined);
    guest.snapshots = [...guest.snapshots.filter((name) => name !== temporarySnapshot), temporarySnapshot];
    guest.incomplete.set(temporarySnapshot, 'prepare');
    this.#setLock('snapshot');
    await this.#worker.sleep(this.#world.latencies.snapshotMs);
    await deleteVolumeSnapshots(this.#worker, leftovers, temporarySnapshot, true);
    const error = await snapshotVolumes(this.#worker, this.#listVolumes(), temporarySnapshot);
    guest.incomplete.delete(temporarySnapshot);
    if (error !== undefined) guest.snapshots = guest.snapshots.filter((name) => name !== temporarySnapshot);
    this.#setLock('backup');
    if (error !== undefined) throw new BackupError(error);
  }

  #listVolumes(): readonly PoolVolume[] {
    return listGuestVolumes(this.#world, this.#guest).filter(({ disk }) => this.#guest.backedUpDisks.includes(disk));
  }

  async #freeze(): Promise<void> {
    const { vmid, title, kind } = this.#guest;
    if (kind === 'lxc') await this.#worker.sleep(this.#archiveMs / 2);
    this.#info('suspending guest');
    this.#world.log.record({ type: 'guest.frozen', vmid, title, owner: this.#request.owner });
    this.#guest.isFrozen = true;
    await this.#worker.sleep(freezeMs);
    this.#isKilled = this.#guest.backupFaults[0] === 'is-killed';
    if (this.#isKilled) {
      this.#guest.backupFaults.shift();
      throw new BackupError(killedMessage);
    }
    this.#guest.isFrozen = false;
    this.#info('resuming guest');
    this.#info(`guest is online again after ${freezeMs / 1000} seconds`);
  }

  get #archiveMs(): number {
    return this.#guest.spec.backupMs ?? defaultArchiveMs;
  }

  async #writeArchive(): Promise<void> {
    const { backups, storages, contents } = this.#world;
    const { node } = this.#worker;
    const { storage, compression, isProtected, owner } = this.#request;
    const { vmid, kind } = this.#guest;
    const isServer = storages.find(storage)?.type === 'pbs';
    const bytes = getArchiveBytes(this.#guest) * (compression === undefined && !isServer ? 2 : 1);
    const unfinished: SimBackup = {
      ...{ vmid, kind, storage, compression, owner, node: node.name, atMs: this.#beganMs },
      ...{ bytes: undefined, notes: undefined, isProtected: false },
      content: captureBackupContent(this.#guest, this.#world.pmxcfs.read(node, `firewall/${vmid}.fw`)),
      writes: new Map(this.#guest.backedUpDisks.map((disk) => [disk.key, contents.getContent(this.#guest, disk).read()])),
    };
    const name = backups.getVolid(unfinished).replace(/^[^/]+\//, '');
    this.#info(
      isServer ? `creating Proxmox Backup Server archive '${name}'` : `creating vzdump archive '${getStorageFolder(storage)}/dump/${name}'`,
    );
    const fault = this.#guest.backupFaults.shift();
    const server = isServer ? findStorageServer(this.#world, storage) : undefined;
    const of = `${[...(server?.serving.stores.keys() ?? [])][0] ?? 'tank'}:${kind === 'qemu' ? 'vm' : 'ct'}/${vmid}`;
    if (server !== undefined) startClientWork(this.#world, server, [{ task: 'backup', of, forMs: this.#archiveMs }]);
    if (isServer) backups.add(unfinished);
    try {
      await this.#transfer(bytes);
      if (fault === 'hangs') await this.#worker.sleep(Number.POSITIVE_INFINITY);
      this.#isKilled = fault === 'is-killed';
      if (this.#isKilled) throw new BackupError(killedMessage);
      if (fault === 'fails') throw new BackupError('job failed with err -5 - Input/output error');
    } catch (error) {
      // A dead process does not delete the temporary file on a folder storage. It is not listed, but takes space.
      if (isServer || !this.#isDead) storages.write(storage, node, -this.#writtenBytes);
      throw error;
    } finally {
      backups.discard(unfinished);
    }
    if (!isServer) this.#info(`archive file size: ${Math.round(bytes / MiB)}MB`);
    if (fault === 'vanishes') storages.write(storage, node, -bytes);
    else backups.add({ ...unfinished, bytes, notes: this.#formatNotes(), isProtected });
  }

  async #transfer(bytes: number): Promise<void> {
    const { node } = this.#worker;
    const { storage } = this.#request;
    const guest = this.#guest;
    const { pid } = guest;
    const steps = Math.min(20, Math.ceil(this.#archiveMs / progressStepMs));
    for (let step = 1; step <= steps; step++) {
      await this.#worker.sleep(this.#archiveMs / steps);
      if (!guest.exists || (guest.kind === 'qemu' && pid !== 0 && guest.pid !== pid)) throw new BackupError(`VM ${guest.vmid} not running`);
      if (!isBackupStorageOnline(this.#world, storage, node)) throw new BackupError('write error: Input/output error');
      const part = Math.round((bytes * step) / steps) - this.#writtenBytes;
      this.#writtenBytes += part;
      if (!this.#world.storages.write(storage, node, part)) throw new BackupError('write error: No space left on device');
    }
  }

  #formatNotes(): string | undefined {
    const { name, clustered } = this.#world;
    const values: Readonly<Record<string, string>> = {
      cluster: clustered ? name : 'standalone node',
      guestname: this.#guest.name,
      node: this.#worker.node.name,
      vmid: `${this.#guest.vmid}`,
    };
    return this.#request.notesTemplate
      ?.replaceAll(/\\([n\\])/g, (_escape, letter: string) => (letter === 'n' ? '\n' : letter))
      .replaceAll(/\{\{(\w+)\}\}/g, (variable, key: string) => values[key] ?? variable);
  }

  #prune(): void {
    const { prunes, retention, owner } = this.#request;
    if (!prunes || retention.size === 0) return;
    const pruned = selectPrunedBackups(this.#listUnprotected(), retention);
    this.#info(`prune older backups with retention: ${[...retention].map((option) => option.join('=')).join(', ')}`);
    for (const backup of pruned) this.#world.backups.remove(backup, 'pruned', owner);
    this.#info(`pruned ${pruned.length} backup(s)`);
  }

  #listUnprotected(): readonly SimBackup[] {
    return this.#world.backups
      .listOn(this.#request.storage, this.#worker.node.name)
      .filter(({ vmid, kind, isProtected }) => vmid === this.#guest.vmid && kind === this.#guest.kind && !isProtected);
  }

  /** A failure here is only a warning: the backup counts, and the lock or the snapshot stays. */
  async #cleanUp(usesSnapshot: boolean, restarts: boolean): Promise<void> {
    const guest = this.#guest;
    try {
      if (guest.lock === 'backup' || guest.lockedForSnapshot === temporarySnapshot) this.#setLock(undefined);
      if (usesSnapshot && guest.lock === undefined && guest.snapshots.includes(temporarySnapshot)) await this.#deleteSnapshot();
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      if (!this.#isDead) this.#worker.log(usesSnapshot ? `snapshot 'vzdump' was not (fully) removed - ${error.message}` : error.message);
    }
    if (restarts && !guest.up && !this.#isDead) await this.#world.guests.start(guest, this.#worker.node);
  }

  async #deleteSnapshot(): Promise<void> {
    const guest = this.#guest;
    this.#info("cleanup temporary 'vzdump' snapshot");
    guest.incomplete.set(temporarySnapshot, 'delete');
    this.#setLock('snapshot-delete');
    await this.#worker.sleep(this.#world.latencies.snapshotMs);
    this.#requireQuorum();
    await deleteVolumeSnapshots(this.#worker, this.#listVolumes(), temporarySnapshot, true);
    guest.incomplete.delete(temporarySnapshot);
    guest.snapshots = guest.snapshots.filter((name) => name !== temporarySnapshot);
    this.#setLock(undefined);
  }

  #setLock(lock: 'backup' | 'snapshot' | 'snapshot-delete' | undefined): void {
    this.#requireQuorum();
    this.#guest.lock = lock;
    if (lock === undefined) return;
    const { vmid, title } = this.#guest;
    const { owner } = this.#request;
    this.#guest.lockedForBackupOf = owner;
    this.#guest.onBackupUnlock = () => this.#world.log.record({ type: 'backup.lock', vmid, title, owner, isHeld: false });
    this.#world.log.record({ type: 'backup.lock', vmid, title, owner, isHeld: true });
    if (lock !== 'backup') this.#guest.lockedForSnapshot = temporarySnapshot;
  }

  #requireQuorum(): void {
    if (!this.#world.corosync.quorate(this.#worker.node))
      throw new BackupError(`unable to open file '/etc/pve/${this.#guest.configPath}.tmp.1' - Permission denied`);
  }

  #info(text: string): void {
    this.#worker.log(`INFO: ${text}`);
  }
}
