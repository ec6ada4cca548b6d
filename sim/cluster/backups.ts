/** The backups on the cluster's storages, the last attempt for each guest on each node, and the vzdump processes that are running. */
import type { GuestWrite } from '../guests/guest-write.ts';
import type { SimVolumeContents } from '../guests/volume-contents.ts';
import type { SimGuest, SimGuestDisk } from '../guests/guest.ts';
import { captureSystemState } from '../hosts/system-state.ts';
import type { SimHosts } from '../world/environment.ts';
import type { BackupOwner } from '../world/events.ts';
import type { StoredBackupSpec } from '../world/spec.ts';
import { parseRetention, selectPrunedBackups } from './retention.ts';
import type { SimStorages } from './storages.ts';
import type { SimTask } from './tasks.ts';

/** What a restore gets from a backup. */
export interface BackupContent {
  readonly config: string;
  readonly firewall: string | undefined;
  readonly disks: readonly SimGuestDisk[];
  readonly volumeRoots: ReadonlyMap<string, string>;
  readonly restoreSystem: (() => void) | undefined;
}

/** vzdump leaves out the lock and the snapshots, and a VM's unused disks. */
export function captureBackupContent(guest: SimGuest, firewall?: string): BackupContent {
  const [current = ''] = guest.config.split(/^\n\[/m);
  return {
    config: current.replaceAll(guest.kind === 'qemu' ? /^(lock|unused\d+): .*\n/gm : /^lock: .*\n/gm, ''),
    firewall,
    disks: guest.backedUpDisks,
    volumeRoots: new Map(guest.volumeRoots),
    restoreSystem: guest.inside && captureSystemState(guest.inside),
  };
}

export interface SimBackup {
  readonly vmid: number;
  readonly kind: SimGuest['kind'];
  readonly storage: string;
  /** The node that wrote the backup. Only that node sees it on a local storage. */
  readonly node: string;
  /** The time at which the backup began. */
  readonly atMs: number;
  /** A backup that is being written to a Proxmox Backup Server is listed without a size. */
  readonly bytes: number | undefined;
  /** The suffix of a compressed archive, such as `zst`. */
  readonly compression: string | undefined;
  notes: string | undefined;
  isProtected: boolean;
  /** True if it has failed the backup server's verification. */
  isCorrupt?: boolean;
  readonly owner: BackupOwner;
  readonly content: BackupContent;
  /** What was on each of its disks, by configuration key. */
  readonly writes?: ReadonlyMap<string, GuestWrite | undefined>;
  /** The backup belongs to an earlier guest with this VMID. */
  readonly isOfDestroyed?: boolean;
}

export interface SimBackupAttempt {
  readonly vmid: number;
  readonly kind: SimGuest['kind'];
  readonly node: string;
  readonly atMs: number;
  readonly hasFinished: boolean;
  readonly error?: string | undefined;
}

/** By default, every guest was backed up in the night before the simulation starts. */
export const defaultBackupAgeMs = 8 * 3_600_000;

interface BackupWorld extends SimHosts {
  readonly storages: SimStorages;
  readonly contents: SimVolumeContents;
}

export class SimBackups {
  /** Stops the vzdump process of a task as a signal does. */
  readonly stopByTask = new Map<SimTask, () => void>();
  /** The tasks that wait for their node's vzdump lock. Any other running vzdump task holds it. */
  readonly waiting = new Set<SimTask>();
  readonly #world: BackupWorld;
  readonly #attempts = new Map<string, SimBackupAttempt>();
  /** For each backup, the positions in the world's log between which it was listed. */
  readonly #lifetimes = new Map<SimBackup, { readonly from: number; to?: number }>();

  constructor(world: BackupWorld) {
    this.#world = world;
  }

  get all(): readonly SimBackup[] {
    return [...this.#lifetimes].flatMap(([backup, { to }]) => (to === undefined ? [backup] : []));
  }

  /** Lists what the complete backups hold of each disk. */
  listContents(): readonly (GuestWrite | undefined)[] {
    return this.all.flatMap(({ bytes, writes }) => (bytes === undefined ? [] : [...(writes?.values() ?? [])]));
  }

  /** Returns the backups that existed just before the event at this position of the world's log. */
  listAt(index: number): readonly SimBackup[] {
    return [...this.#lifetimes].flatMap(([backup, { from, to = index }]) => (from <= index && index <= to ? [backup] : []));
  }

  /** Treats the present backups as the initial ones, for a world whose log has been reset. */
  forgetHistory(): void {
    const present = this.all;
    this.#lifetimes.clear();
    for (const backup of present) this.#lifetimes.set(backup, { from: 0 });
  }

  /** Adds the backups that a guest's description names. Their space is part of their storage's initial usage. */
  addInitial(guest: SimGuest): void {
    const { vmid, home: node, template, spec } = guest;
    for (const backup of spec.otherBackups ?? []) this.#addDescribed(guest, guest.kind, backup);
    if (template || spec.backup === 'none') return;
    const { failed = false, deleted = false, ofDestroyed, ...backup } = spec.backup ?? {};
    const kind = ofDestroyed ?? guest.kind;
    this.recordAttempt({ vmid, kind, node, atMs: this.#world.timers.now() - (backup.ageMs ?? defaultBackupAgeMs), hasFinished: !failed });
    if (!failed && !deleted) this.#addDescribed(guest, kind, { ...backup, isOfDestroyed: ofDestroyed !== undefined });
  }

  /** Adds a backup that the user has just made to the guest's usual storage. */
  addByUser(guest: SimGuest, node: string, atMs: number): void {
    const { vmid, kind, spec } = guest;
    const storage = typeof spec.backup === 'object' ? spec.backup.storage : undefined;
    this.recordAttempt({ vmid, kind, node, atMs, hasFinished: true });
    this.#addDescribed(guest, kind, { node, ageMs: this.#world.timers.now() - atMs, ...(storage === undefined ? {} : { storage }) });
  }

  add(backup: SimBackup): void {
    this.#lifetimes.set(backup, { from: this.#world.log.entries.length });
  }

  /** Takes a backup off the list without a trace, as when it was never completed. */
  discard(backup: SimBackup): void {
    this.#lifetimes.delete(backup);
  }

  remove(backup: SimBackup, how: 'pruned' | 'deleted', by: BackupOwner): void {
    const { storages, log, contents } = this.#world;
    const { vmid, kind, storage, node, bytes = 0, owner } = backup;
    const wasRoomShort = this.#isRoomShort(storage, node);
    const lifetime = { from: this.#lifetimes.get(backup)?.from ?? 0, to: log.entries.length };
    contents.change(by === 'user', () => this.#lifetimes.set(backup, lifetime));
    storages.write(storage, this.#world.node(node), -bytes);
    const title = `${kind === 'qemu' ? 'vm' : 'ct'} ${vmid}`;
    log.record({ type: 'backup.removed', vmid, title, volid: this.getVolid(backup), how, by, owner, wasRoomShort });
  }

  /** A backup and its temporary copy may each take as much as a guest's disks hold. */
  #isRoomShort(storage: string, node: string): boolean {
    const { totalBytes, usedBytes } = this.#world.storages.getUsage(storage, this.#world.node(node));
    return this.all.some(({ content }) => content.disks.reduce((sum, { bytes }) => sum + 2 * bytes, usedBytes) > totalBytes * 0.75);
  }

  /** Applies a retention to each guest's backups, as the prune job of a backup server does. */
  prune(storage: string, node: string, retention: string): void {
    const unprotected = this.listOn(storage, node).filter(({ isProtected }) => !isProtected);
    const getGroup = ({ kind, vmid }: SimBackup): string => `${kind}/${vmid}`;
    for (const group of new Set(unprotected.map(getGroup))) {
      const ofGuest = unprotected.filter((backup) => getGroup(backup) === group);
      for (const backup of selectPrunedBackups(ofGuest, parseRetention(retention))) this.remove(backup, 'pruned', 'user');
    }
  }

  /** Returns the error of Proxmox VE if the guest may have no further protected backup on the storage. */
  findProtectionError({ storage, node, kind, vmid }: Pick<SimBackup, 'storage' | 'node' | 'kind' | 'vmid'>): string | undefined {
    const limit = this.#world.storages.find(storage)?.maxProtectedBackups ?? Number.POSITIVE_INFINITY;
    const count = this.listOn(storage, node).filter((other) => other.isProtected && other.vmid === vmid && other.kind === kind).length;
    return count < limit ? undefined : `The number of protected backups per guest is limited to ${limit} on storage '${storage}'`;
  }

  /** Returns the backups that a node sees on a storage. */
  listOn(storage: string, node: string): readonly SimBackup[] {
    const isShared = this.#world.storages.isShared(storage);
    return this.all.filter((backup) => backup.storage === storage && (isShared || backup.node === node));
  }

  /** Each attempt overwrites the guest's log on that node. */
  recordAttempt(attempt: SimBackupAttempt): void {
    this.#attempts.set(`${attempt.node}/${attempt.kind}-${attempt.vmid}`, attempt);
  }

  listAttemptsOn(node: string): readonly SimBackupAttempt[] {
    return [...this.#attempts.values()].filter((attempt) => attempt.node === node);
  }

  getFormat({ kind, storage, compression }: SimBackup): string {
    if (this.#world.storages.find(storage)?.type === 'pbs') return kind === 'qemu' ? 'pbs-vm' : 'pbs-ct';
    return `${kind === 'qemu' ? 'vma' : 'tar'}${compression === undefined ? '' : `.${compression}`}`;
  }

  getVolid(backup: SimBackup): string {
    const { storage, kind, vmid, atMs } = backup;
    const format = this.getFormat(backup);
    const time = new Date(atMs).toISOString().slice(0, 19);
    if (format.startsWith('pbs-')) return `${storage}:backup/${format.slice(4)}/${vmid}/${time}Z`;
    return `${storage}:backup/vzdump-${kind}-${vmid}-${time.replaceAll(/[-:]/g, '_').replace('T', '-')}.${format}`;
  }

  #addDescribed(guest: SimGuest, kind: SimGuest['kind'], spec: StoredBackupSpec & Pick<SimBackup, 'isOfDestroyed'>): void {
    const { node = guest.home, ageMs = defaultBackupAgeMs, storage = this.#chooseStorage(node), notes } = spec;
    if (storage === undefined) return;
    this.add({
      vmid: guest.vmid,
      kind,
      storage,
      node,
      atMs: this.#world.timers.now() - ageMs,
      bytes: spec.archiveBytes ?? getArchiveBytes(guest),
      compression: 'zst',
      content: captureBackupContent(guest),
      writes: new Map(guest.backedUpDisks.map((disk) => [disk.key, this.#world.contents.getNoted(disk)])),
      notes,
      isProtected: spec.protected === true,
      owner: spec.byProxroll === true ? 'proxroll' : 'user',
      isOfDestroyed: spec.isOfDestroyed === true,
    });
  }

  /** Unless the scenario names a storage, backups go to a backup server, else to a shared storage, else to a local one. */
  #chooseStorage(node: string): string | undefined {
    const usable = this.#world.storages.all.filter(({ content, nodes }) => content.includes('backup') && (nodes?.includes(node) ?? true));
    return (usable.find(({ type }) => type === 'pbs') ?? usable.find(({ shared }) => shared) ?? usable[0])?.id;
  }
}

/** Returns the size of a guest's compressed backup, which by default is an eighth of the disks in it. */
export function getArchiveBytes(guest: SimGuest): number {
  return guest.spec.archiveBytes ?? Math.max(1024, Math.round(guest.backedUpDisks.reduce((sum, { bytes }) => sum + bytes, 0) / 8));
}
