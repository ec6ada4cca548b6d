/**
 * Local disks that go with a guest. Nobody asks for room beforehand: thin pools and sparse files take what is written until
 * they are full, and then every guest that uses them there gets I/O errors.
 */
import type { SimGuestDisk } from './guest.ts';
import type { MigrationRequest } from './migration-request.ts';
import type { SimGuests } from './lifecycle.ts';
import type { SimStorages } from '../cluster/storages.ts';

interface DiskCopyWorld {
  readonly storages: SimStorages;
  readonly guests: SimGuests;
}

export class MigrationDiskCopy {
  readonly #world: DiskCopyWorld;
  readonly #move: MigrationRequest;
  readonly #disks: readonly SimGuestDisk[];
  #share = 0;

  constructor(world: DiskCopyWorld, move: MigrationRequest) {
    this.#world = world;
    this.#move = move;
    // What a replica has already is not sent again.
    const replicated = move.guest.replicas.has(move.to.name);
    this.#disks = move.guest.disks.filter((disk) => !world.storages.isShared(disk.storage) && !(replicated && disk.replicated !== false));
  }

  get bytes(): number {
    return this.#disks.reduce((sum, disk) => sum + disk.bytes, 0);
  }

  /** So much of it is written by now, from 0 to 1. @returns the storage that is full by that */
  reach(share: number): string | undefined {
    const { to } = this.#move;
    const more = share - this.#share;
    this.#share = share;
    const full = this.#disks.filter(({ storage, bytes }) => !this.#world.storages.write(storage, to, bytes * more)).at(0)?.storage;
    if (full !== undefined)
      for (const guest of this.#world.guests.upOn(to.name))
        if (guest.disks.some(({ storage }) => storage === full)) this.#world.guests.lackSpace(guest, full);
    return full;
  }

  /** The guest lives on the copy now, and the source deletes its own. */
  arrived(): void {
    for (const { storage, bytes } of this.#disks) this.#world.storages.write(storage, this.#move.from, -bytes);
    this.#share = 0;
  }

  /** Cut short: the target deletes what it has. */
  dropped(): void {
    for (const { storage, bytes } of this.#disks) this.#world.storages.write(storage, this.#move.to, -bytes * this.#share);
    this.#share = 0;
  }
}
