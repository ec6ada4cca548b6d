/**
 * The network that migrations use. Each node has one full-duplex link, whose speed its transfers share equally. A transfer
 * that cannot use its whole share leaves the rest to the others.
 */
import type { WorldSpec } from '../world/spec.ts';
import type { SimTimers } from '../runtime/timers.ts';

const defaultLinkMbit = 10_000;

export function getLinkMbit({ linkMbit }: WorldSpec): number {
  return linkMbit ?? defaultLinkMbit;
}

/** Returns the nominal speed of each link. Protocol overhead and other traffic are ignored. */
export function getLinkBytesPerS(spec: WorldSpec): number {
  return (getLinkMbit(spec) * 1_000_000) / 8;
}

export interface LinkTransfer {
  readonly from: string;
  readonly to: string;
  /** The speed that the transfer reaches if no link limits it. */
  readonly maxBytesPerS: number;
}

interface ActiveTransfer extends LinkTransfer {
  readonly onDone: () => void;
  /** The time that the transfer still needed at `sinceMs`, at its maximum speed. */
  leftMs: number;
  sinceMs: number;
  bytesPerS: number;
  cancelTimer: () => void;
}

export class SimLinks {
  readonly #timers: SimTimers;
  readonly #bytesPerS: number;
  readonly #active = new Set<ActiveTransfer>();

  constructor(spec: WorldSpec, timers: SimTimers) {
    this.#timers = timers;
    this.#bytesPerS = getLinkBytesPerS(spec);
  }

  /**
   * Starts a transfer that would take `ms` at its maximum speed.
   *
   * @returns A function that cancels it.
   */
  start(transfer: LinkTransfer, ms: number, onDone: () => void): () => void {
    const active = { ...transfer, onDone, leftMs: ms, sinceMs: this.#timers.now(), bytesPerS: 0, cancelTimer: () => undefined };
    this.#active.add(active);
    this.#reschedule();
    return () => this.#remove(active);
  }

  #remove(transfer: ActiveTransfer): void {
    transfer.cancelTimer();
    if (this.#active.delete(transfer)) this.#reschedule();
  }

  #reschedule(): void {
    const nowMs = this.#timers.now();
    for (const [transfer, bytesPerS] of shareLinks([...this.#active], this.#bytesPerS)) {
      if (bytesPerS === transfer.bytesPerS) continue;
      const doneMs = (nowMs - transfer.sinceMs) * (transfer.bytesPerS / transfer.maxBytesPerS);
      transfer.leftMs = Math.max(0, transfer.leftMs - doneMs);
      transfer.sinceMs = nowMs;
      transfer.bytesPerS = bytesPerS;
      transfer.cancelTimer();
      transfer.cancelTimer = this.#timers.after(transfer.leftMs * (transfer.maxBytesPerS / bytesPerS), () => {
        this.#remove(transfer);
        transfer.onDone();
      });
    }
  }
}

/** Returns the speed of each transfer under max-min fairness: the most limited transfer gets its share first. */
function shareLinks<T extends LinkTransfer>(transfers: readonly T[], linkBytesPerS: number): ReadonlyMap<T, number> {
  const speeds = new Map<T, number>();
  const getShare = (transfer: T, end: 'from' | 'to'): number => {
    const sharing = transfers.filter((other) => other[end] === transfer[end]);
    const taken = sharing.reduce((sum, other) => sum + (speeds.get(other) ?? 0), 0);
    return (linkBytesPerS - taken) / sharing.filter((other) => !speeds.has(other)).length;
  };
  while (speeds.size < transfers.length) {
    const slowest = transfers
      .filter((transfer) => !speeds.has(transfer))
      .map((transfer) => ({ transfer, speed: Math.min(transfer.maxBytesPerS, getShare(transfer, 'from'), getShare(transfer, 'to')) }))
      .reduce((a, b) => (b.speed < a.speed ? b : a));
    speeds.set(slowest.transfer, slowest.speed);
  }
  return speeds;
}
