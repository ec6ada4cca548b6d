/**
 * The copy of a guest's local disks during a migration. Free space is not checked in advance: thin pools and sparse files
 * accept writes until they are full, and then every guest on that storage gets I/O errors.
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
    // Disks that already have a replica on the target are not copied again.
    const replicated = move.guest.replicas.has(move.to.name);
    this.#disks = move.guest.disks.filter((disk) => !world.storages.isShared(disk.storage) && !(replicated && disk.replicated !== false));
  }

  /** Returns the keys of the copied disks, without the EFI disk, the TPM state and the cloud-init drive, which are tiny. */
  get dataDiskKeys(): readonly string[] {
    const isTiny = ({ key, volume }: SimGuestDisk): boolean => /^(efidisk|tpmstate)\d+$/.test(key) || volume.includes('cloudinit');
    return this.#disks.filter((disk) => !isTiny(disk)).map(({ key }) => key);
  }

  get bytes(): number {
    return this.#disks.reduce((sum, disk) => sum + disk.bytes, 0);
  }

  /**
   * Advances the copy to `share`, from 0 to 1.
   *
   * @returns The storage that has filled up, if any.
   */
  advanceTo(share: number): string | undefined {
    const { to } = this.#move;
    const extra = share - this.#share;
    this.#share = share;
    const full = this.#disks.filter(({ storage, bytes }) => !this.#world.storages.write(storage, to, bytes * extra)).at(0)?.storage;
    if (full !== undefined)
      for (const guest of this.#world.guests.upOn(to.name))
        if (guest.disks.some(({ storage }) => storage === full)) this.#world.guests.handleStorageFull(guest, full);
    return full;
  }

  /** Completes the copy and frees the disks on the source node. */
  complete(): void {
    for (const { storage, bytes } of this.#disks) this.#world.storages.write(storage, this.#move.from, -bytes);
    this.#share = 0;
  }

  /** Aborts the copy and frees the partial disks on the target node. */
  abort(): void {
    for (const { storage, bytes } of this.#disks) this.#world.storages.write(storage, this.#move.to, -bytes * this.#share);
    this.#share = 0;
  }
}
