/**
 * Lets one machine restart at a time, so that one of two redundant servers is always up. A guest that is back is still watched for a while.
 * During that time it holds up only the machines that could be its partners.
 */
import { Mutex } from 'async-mutex';

declare module '../context/per-run-state.ts' {
  interface PerRunState {
    restartQueue?: RestartQueue;
  }
}

interface Restart {
  readonly ended: Promise<void>;
  readonly admitNext: () => void;
  isPartner?: (machine: string) => boolean;
}

export class RestartQueue {
  readonly #slot = new Mutex();
  readonly #restarts = new Map<string, Restart>();

  /** Waits until the machine may restart. The returned function must be called once its turn is over. */
  async acquire(machine: string): Promise<() => void> {
    const release = await this.#slot.acquire();
    const partner = [...this.#restarts.values()].find(({ isPartner }) => isPartner?.(machine) === true);
    if (partner === undefined) return this.#begin(machine, release);
    release();
    await partner.ended;
    return this.acquire(machine);
  }

  /** Admits the next machine, unless it is a partner of this one. */
  markBackInService(machine: string, isPartner: (other: string) => boolean): void {
    const restart = this.#restarts.get(machine);
    if (restart === undefined || restart.isPartner !== undefined) return;
    restart.isPartner = isPartner;
    restart.admitNext();
  }

  #begin(machine: string, admitNext: () => void): () => void {
    let markEnded = (): void => undefined;
    const restart: Restart = { ended: new Promise((resolve) => (markEnded = resolve)), admitNext };
    this.#restarts.set(machine, restart);
    return () => {
      this.#restarts.delete(machine);
      if (restart.isPartner === undefined) admitNext();
      markEnded();
    };
  }
}
