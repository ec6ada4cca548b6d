/**
 * `/etc/pve/.vmlist`, with the version of each guest's configuration. Each pmxcfs process has one counter, whose next value goes to the
 * guest that is written or moved. A new process counts from zero again (`vminfo_version_counter` in pmxcfs's status.c).
 */
import type { SimGuest } from '../guests/guest.ts';
import type { SimNode } from '../hosts/node.ts';

interface GuestListWorld {
  readonly nodes: readonly SimNode[];
  readonly guests: { readonly all: readonly SimGuest[] };
}

interface PmxcfsProcess {
  readonly startedAtMs: number;
  readonly guestVersions: Map<number, number>;
  counter: number;
  text?: string | undefined;
}

export class SimGuestList {
  /** The number of writes to any guest's configuration since the simulation began. */
  writes = 0;
  readonly #world: GuestListWorld;
  readonly #processes = new Map<SimNode, PmxcfsProcess>();

  constructor(world: GuestListWorld) {
    this.#world = world;
  }

  /** Call this before a guest is added or deleted, so that the versions do not depend on when the list was read. */
  recordWrite(vmid: number): void {
    this.writes++;
    for (const node of this.#world.nodes) {
      const process = this.#getProcess(node);
      process.guestVersions.set(vmid, ++process.counter);
      process.text = undefined;
    }
  }

  restart(node: SimNode, atMs: number): PmxcfsProcess {
    const { all } = this.#world.guests;
    const process = { startedAtMs: atMs, guestVersions: new Map(all.map(({ vmid }, index) => [vmid, index + 1])), counter: all.length };
    this.#processes.set(node, process);
    return process;
  }

  getStartedAtMs(node: SimNode): number {
    return this.#getProcess(node).startedAtMs;
  }

  read(node: SimNode): string {
    const process = this.#getProcess(node);
    return (process.text ??= formatGuestList(this.#world.guests.all, process));
  }

  #getProcess(node: SimNode): PmxcfsProcess {
    const process = this.#processes.get(node);
    return process !== undefined && process.startedAtMs >= node.bootedAtMs ? process : this.restart(node, node.bootedAtMs);
  }
}

function formatGuestList(guests: readonly SimGuest[], { guestVersions, counter }: PmxcfsProcess): string {
  const lines = guests.map(
    ({ vmid, node, kind }) => `"${vmid}": { "node": "${node}", "type": "${kind}", "version": ${guestVersions.get(vmid)} }`,
  );
  return `{\n"version": ${counter},\n"ids": {\n${lines.join(',\n')}}\n\n}\n`;
}
