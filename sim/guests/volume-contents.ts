/**
 * Models what is on the guests' volumes. A running guest writes all the time to each writable volume that it mounts, and its writes are
 * noted when somebody reads the volume or the guest stops. Snapshots and backups hold what they have read.
 *
 * Whatever leaves a volume is remembered until a person discards it, so that invariant 95 can look for it in the copies that still exist.
 */
import type { SimEnvironment } from '../world/environment.ts';
import { getVolumeId } from './guest-config.ts';
import { holdsWrite, type GuestWrite, type VolumeContent } from './guest-write.ts';
import type { SimGuest, SimGuestDisk } from './guest.ts';

interface ContentWorld extends SimEnvironment {
  readonly guests: { readonly all: readonly SimGuest[] };
  readonly storages: { isShared(id: string): boolean };
  readonly backups: { listContents(): readonly (GuestWrite | undefined)[] };
}

/** A rollback, a restore or a deletion has taken `last` and the writes before it from a volume. */
export interface RemovedWrites {
  readonly volume: string;
  /** The guest for which the volume was reset. */
  readonly guest: SimGuest;
  readonly last: GuestWrite;
  readonly atMs: number;
}

export interface LostWrites extends RemovedWrites {
  /** The writes that exist nowhere, newest first. */
  readonly writes: readonly GuestWrite[];
}

export class SimVolumeContents {
  readonly #world: ContentWorld;
  readonly #contents = new Map<string, GuestWrite | undefined>();
  readonly #notedUntilMs = new Map<SimGuest, number>();
  readonly #otherCopies: { readonly content: GuestWrite | undefined; readonly isReadable: () => boolean }[] = [];
  #removed: readonly RemovedWrites[] = [];
  #personsChanges = 0;

  constructor(world: ContentWorld) {
    this.#world = world;
  }

  getContent(guest: SimGuest, disk: Pick<SimGuestDisk, 'storage' | 'volume'>): VolumeContent {
    const volume = getVolumeId(disk);
    const read = (): GuestWrite | undefined => {
      for (const other of this.#world.guests.all) if (this.#mayShare(guest, other, disk)) this.noteWrites(other);
      return this.getNoted(disk);
    };
    return {
      read,
      replace: (content) => {
        const last = read();
        this.#contents.set(volume, content);
        const isInUse = (write: GuestWrite): boolean => [...this.#contents.values()].some((other) => holdsWrite(other, write));
        this.#removed = this.#removed.filter((removed) => !holdsWrite(content, removed.last));
        if (last !== undefined && !this.isPersonActing && !isInUse(last))
          this.#removed = [...this.#removed, { volume, guest, last, atMs: this.#world.timers.now() }];
      },
    };
  }

  /** Returns the content without the writes that are not noted yet. A volume that nobody has created in the simulation has older data. */
  getNoted(disk: Pick<SimGuestDisk, 'storage' | 'volume'>): GuestWrite | undefined {
    const volume = getVolumeId(disk);
    if (!this.#contents.has(volume)) this.#contents.set(volume, { writer: 'its owner', forMs: 0, previous: undefined, depth: 0 });
    return this.#contents.get(volume);
  }

  /** Notes that a volume has been created empty. */
  addVolume(disk: Pick<SimGuestDisk, 'storage' | 'volume'>): void {
    this.#contents.set(getVolumeId(disk), undefined);
  }

  noteWrites(guest: SimGuest): void {
    const { timers, beganMs, guests } = this.#world;
    const forMs = timers.now() - Math.max(beganMs, guest.changedAtMs, this.#notedUntilMs.get(guest) ?? beganMs);
    if (guest.status !== 'running' || forMs <= 0) return;
    this.#notedUntilMs.set(guest, timers.now());
    for (const disk of listWrittenDisks(guest, guests.all)) {
      const previous = this.getNoted(disk);
      this.#contents.set(getVolumeId(disk), { writer: guest.title, forMs, previous, depth: (previous?.depth ?? -1) + 1 });
    }
  }

  /** Returns whether another guest mounts one of this guest's volumes, or a path in it, for writing. */
  writesToVolumeOf(other: SimGuest, guest: SimGuest): boolean {
    const own = guest.disks.filter((disk) => !disk.key.startsWith('unused') && this.#mayShare(guest, other, disk)).map(getVolumeId);
    return other !== guest && listWrittenDisks(other, this.#world.guests.all).some((disk) => own.includes(getVolumeId(disk)));
  }

  /**
   * Registers a copy that is neither a snapshot nor a backup.
   *
   * @param isReadable - Says whether the copy and all that it depends on still exist. An outage does not make it false.
   */
  addCopy(content: GuestWrite | undefined, isReadable: () => boolean): void {
    this.#otherCopies.push({ content, isReadable });
  }

  /** True while a person's command is at work. */
  get isPersonActing(): boolean {
    return this.#personsChanges > 0;
  }

  /** Runs a command with which a person has told proxroll to delete copies. */
  async deleteOnRequest<T>(work: () => Promise<T>): Promise<T> {
    const end = this.#beginPersonsChange();
    return work().finally(end);
  }

  /** Returns whether a write would be lost without this snapshot, because it holds the write or a copy depends on it. */
  isSnapshotNeeded({ volumes }: SimGuest, name: string): boolean {
    const lost = this.#listUnheld().length;
    const before = [...volumes.values()].map((volume) => ({ volume, snapshots: volume.snapshots }));
    for (const { volume, snapshots } of before) volume.snapshots = snapshots.filter((snapshot) => snapshot.name !== name);
    const isNeeded = this.#listUnheld().length > lost;
    for (const { volume, snapshots } of before) volume.snapshots = snapshots;
    return isNeeded;
  }

  /** The returned function ends the change, and forgets the writes that have gone meanwhile. */
  #beginPersonsChange(): () => void {
    const lost = this.#listUnheld();
    this.#personsChanges++;
    return () => {
      this.#personsChanges--;
      this.forget(this.#listUnheld().filter((removed) => !lost.includes(removed)));
    };
  }

  /** Runs a change that may delete or reset something. proxroll answers for it unless a person has made it. */
  change<T>(isByPerson: boolean, apply: () => T): T {
    if (!isByPerson || this.isPersonActing) return apply();
    const end = this.#beginPersonsChange();
    try {
      return apply();
    } finally {
      end();
    }
  }

  forget(gone: readonly RemovedWrites[]): void {
    this.#removed = this.#removed.filter((removed) => !gone.some(({ last }) => last === removed.last));
  }

  listLost(): readonly LostWrites[] {
    return this.#listUnheld().map((removed) => {
      const held = this.#listHeld();
      const writes: GuestWrite[] = [];
      const isHeld = (write: GuestWrite): boolean => held.some((content) => holdsWrite(content, write));
      for (let write: GuestWrite | undefined = removed.last; write !== undefined && !isHeld(write); write = write.previous)
        writes.push(write);
      return { ...removed, writes };
    });
  }

  #listUnheld(): readonly RemovedWrites[] {
    const held = this.#removed.length === 0 ? [] : this.#listHeld();
    return this.#removed.filter(({ last }) => !held.some((content) => holdsWrite(content, last)));
  }

  /** Lists the contents of all volumes and copies. */
  #listHeld(): readonly (GuestWrite | undefined)[] {
    const { guests, backups } = this.#world;
    return [
      ...guests.all.flatMap(({ volumes }) => [...volumes.values()].flatMap(({ snapshots }) => snapshots.map(({ content }) => content))),
      ...this.#otherCopies.flatMap(({ content, isReadable }) => (isReadable() ? [content] : [])),
      ...backups.listContents(),
      ...this.#contents.values(),
    ];
  }

  /** Volumes of one name on the local storages of two nodes are different volumes. */
  #mayShare(guest: SimGuest, other: SimGuest, { storage, volume }: Pick<SimGuestDisk, 'storage' | 'volume'>): boolean {
    if (other === guest) return true;
    return (other.node === guest.node || this.#world.storages.isShared(storage)) && other.config.includes(volume);
  }
}

/** Lists the volumes that the guest mounts for writing, and those of its node's guests in which it binds a path. */
function listWrittenDisks(guest: SimGuest, all: readonly SimGuest[]): readonly SimGuestDisk[] {
  const isWritable = (key: string): boolean => !/(^|,)ro=1|media=cdrom|cloudinit/.test(guest.given(key) ?? '');
  const folders = Object.entries(guest.kind === 'lxc' ? guest.configLines : {}).flatMap(([key, value]) =>
    /^mp\d+$/.test(key) && value.startsWith('/') && isWritable(key) ? (value.split(',')[0] ?? '').split('/') : [],
  );
  const neighbours = folders.length === 0 ? [] : all.filter(({ node }) => node === guest.node);
  return [
    ...guest.disks.filter(({ key }) => !key.startsWith('unused') && isWritable(key)),
    ...neighbours.flatMap(({ disks }) => disks.filter(({ volume }) => folders.includes(volume))),
  ];
}
