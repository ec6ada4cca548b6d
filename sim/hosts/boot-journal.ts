/** What the system journal of each node keeps about its boots. It follows the world's log. */
import type { WorldLog } from '../world/events.ts';
import type { SimNode } from './node.ts';

/** The entries by which a journal shows its own start and a shutdown. */
export type BootMarker = 'journal-started' | 'shutdown-requested' | 'shutdown-reached' | 'journal-stopped';

export interface SimJournaledBoot {
  readonly bootId: string;
  /** It is undefined once the start of the boot has been rotated away. */
  kernel: string | undefined;
  /** These are times of the node's clock. A boot that is still running has no end. */
  firstEntryMs: number;
  endedAtMs?: number | undefined;
  markers: BootMarker[];
  /** The kernel's messages, once the boot has ended. */
  kernelLog?: readonly string[];
  /** The uptime at the last entry about a shutdown. */
  shutdownUptimeMs?: number;
}

export class SimBootJournals {
  readonly #boots = new Map<string, SimJournaledBoot[]>();
  readonly #volatile = new Set<string>();

  constructor(nodes: readonly SimNode[], log: WorldLog) {
    for (const node of nodes) this.#boots.set(node.name, [...listCrashedBoots(node), beginBoot(node)]);
    log.listen(({ event, atMs }) => {
      if (event.type !== 'node.asked-to-reboot' && event.type !== 'node.down' && event.type !== 'node.up') return;
      const node = nodes.find(({ name }) => name === event.node);
      const last = this.list(event.node).at(-1);
      if (node === undefined || last === undefined) return;
      if (event.type !== 'node.up') last.shutdownUptimeMs = atMs - (node.kernelAtMs ?? node.bootedAtMs);
      if (event.type === 'node.asked-to-reboot') last.markers.push('shutdown-requested');
      else if (event.type === 'node.down') {
        last.endedAtMs = node.getWallTimeMs(atMs);
        last.kernelLog = [...node.kernelErrors];
        if (event.how === 'reboot' || event.how === 'shutdown') last.markers.push('shutdown-reached', 'journal-stopped');
      } else if (event.soft === true) {
        last.endedAtMs = undefined;
        last.markers.push('journal-started');
      } else this.#boots.set(node.name, [...(this.#volatile.has(node.name) ? [] : this.list(node.name)), beginBoot(node)]);
    });
  }

  /** Returns the node's boots, oldest first. */
  list(node: string): readonly SimJournaledBoot[] {
    return this.#boots.get(node) ?? [];
  }

  /** Simulates `Storage=volatile`, with which every boot starts with an empty journal. */
  makeVolatile(node: string): void {
    this.#volatile.add(node);
  }

  /** Simulates `journalctl --rotate --vacuum-time=1s`, which removes every entry so far. */
  vacuum(node: SimNode, nowMs: number): void {
    this.#boots.set(node.name, [{ ...beginBoot(node), kernel: undefined, firstEntryMs: node.getWallTimeMs(nowMs), markers: [] }]);
  }
}

/** Each of these boots lasted a minute, and the next one followed at once. */
function listCrashedBoots(node: SimNode): readonly SimJournaledBoot[] {
  const { crashedBoots = [] } = node.spec;
  return crashedBoots.map((bootId, index) => {
    const boot = beginBoot(node);
    const firstEntryMs = boot.firstEntryMs - (crashedBoots.length - index) * 60_000;
    return { ...boot, bootId, firstEntryMs, endedAtMs: firstEntryMs + 59_000 };
  });
}

function beginBoot(node: SimNode): SimJournaledBoot {
  return {
    bootId: node.bootId.split('+')[0] ?? '',
    kernel: node.runningKernel,
    firstEntryMs: node.getWallTimeMs(node.bootedAtMs),
    markers: ['journal-started'],
  };
}
