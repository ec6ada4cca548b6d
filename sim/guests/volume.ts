/**
 * A guest's disk as its storage sees it: its snapshots, and the space that they and the disk take. Blocks are only counted, so what is
 * replaced is taken to be the newest data that a snapshot still shares with the disk.
 */
import type { GuestWrite, VolumeContent } from './guest-write.ts';

export interface VolumeSnapshot {
  readonly name: string;
  readonly content: GuestWrite | undefined;
  /** Orders snapshots and bookmarks, as ZFS's `createtxg` does. */
  readonly serial: number;
  /** The data that was written between the previous snapshot and this one. */
  addedBytes: number;
  /** The part of its data that was replaced before the next snapshot. */
  replacedBytes: number;
  holds: readonly string[];
  clones: readonly string[];
}

export class SimVolume {
  /** On LVM-thin, a rollback removes the volume before it creates it again. This names the snapshot that it has to come from. */
  missingFor: string | undefined;
  /** The oldest comes first. */
  snapshots: readonly VolumeSnapshot[] = [];
  bookmarks: readonly { readonly name: string; readonly serial: number }[] = [];
  /** The snapshots that the guest's configuration, or its list of external ones, had when the volume was last looked up. */
  readonly listedNames = new Set<string>();
  /** When a fault last added a snapshot, a bookmark or a hold. */
  disturbedAtMs = Number.NEGATIVE_INFINITY;
  #lastSerial = 0;

  constructor(
    readonly name: string,
    /** The data that the volume shares with no snapshot. */
    public writtenBytes: number,
    /** ZFS's `refreservation`, which only a thick zvol has. */
    readonly reservedBytes: number,
    readonly content: VolumeContent,
  ) {}

  get unusedReservationBytes(): number {
    return Math.max(0, this.reservedBytes - this.writtenBytes);
  }

  /** A snapshot takes this much from the pool at once, and a rollback needs it to be free. */
  get usedReservationBytes(): number {
    return this.reservedBytes - this.unusedReservationBytes;
  }

  get allocatedBytes(): number {
    return this.snapshots.reduce((sum, { addedBytes }) => sum + addedBytes, this.writtenBytes + this.unusedReservationBytes);
  }

  findSnapshot(name: string): VolumeSnapshot | undefined {
    return this.snapshots.find((snapshot) => snapshot.name === name);
  }

  /** Returns what was written after a snapshot, up to another one or until now. */
  getBytesSince(from: VolumeSnapshot, to?: VolumeSnapshot): number {
    const between = this.snapshots.filter(({ serial }) => serial > from.serial && serial <= (to?.serial ?? Infinity));
    return between.reduce((sum, { addedBytes }) => sum + addedBytes, to === undefined ? this.writtenBytes : 0);
  }

  /** @param replaces True if the new data replaces as much data of the latest snapshot. */
  write(bytes: number, replaces: boolean): void {
    this.writtenBytes += bytes;
    const latest = this.snapshots.at(-1);
    if (replaces && latest !== undefined) latest.replacedBytes += bytes;
  }

  takeSnapshot(name: string): VolumeSnapshot {
    const sizes = { addedBytes: this.writtenBytes, replacedBytes: 0 };
    const snapshot = { name, serial: ++this.#lastSerial, content: this.content.read(), ...sizes, holds: [], clones: [] };
    this.snapshots = [...this.snapshots, snapshot];
    this.writtenBytes = 0;
    return snapshot;
  }

  /** Frees the data that only this snapshot has. The rest passes to the next snapshot, or to the volume. */
  deleteSnapshot(name: string): void {
    const index = this.snapshots.findIndex((snapshot) => snapshot.name === name);
    const [previous, snapshot, next] = [this.snapshots[index - 1], this.snapshots[index], this.snapshots[index + 1]];
    if (snapshot === undefined) return;
    const freedBytes = Math.min(snapshot.addedBytes, snapshot.replacedBytes);
    if (previous !== undefined) previous.replacedBytes += snapshot.replacedBytes - freedBytes;
    if (next !== undefined) next.addedBytes += snapshot.addedBytes - freedBytes;
    else if (this.missingFor === undefined) this.writtenBytes += snapshot.addedBytes - freedBytes;
    this.snapshots = this.snapshots.filter((other) => other !== snapshot);
  }

  /** Returns to a snapshot, and frees what was written since the latest one. */
  discardWrites(snapshot: VolumeSnapshot | undefined = this.snapshots.at(-1)): void {
    this.content.replace(snapshot?.content);
    this.writtenBytes = 0;
    const latest = this.snapshots.at(-1);
    if (latest !== undefined) latest.replacedBytes = 0;
  }
}
