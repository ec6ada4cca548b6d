/**
 * Decides when a machine may restart, so that one of two redundant servers is always up. Only containers that are unrelated go down side by
 * side. A guest that is back is still watched for a while. During that time it holds up only its partners.
 */
import { relateMachines, type MachineRole } from '../../gates/machine-health/machine-roles.ts';

declare module '../context/per-run-state.ts' {
  interface PerRunState {
    restartQueue?: RestartQueue;
  }
}

export interface RestartRequest {
  readonly machine: string;
  readonly role: MachineRole | undefined;
  /** While this returns false, no other machine may go down beside this one. */
  readonly mayShare: () => boolean;
  /** True if an earlier process has begun the restart. Waiting would only keep the machine down. */
  readonly hasBegun: boolean;
}

interface Restart extends RestartRequest {
  state: 'waiting' | 'down' | 'watched';
  readonly admit: () => void;
}

/** More boots at once would slow each other down on a hard disk. */
const maxMachinesDown = 8;

export class RestartQueue {
  /** They are in the order of their requests. */
  #restarts: readonly Restart[] = [];
  readonly #watched = new Set<string>();
  #onWatched = (): void => undefined;

  /** Waits until the machine may restart. The returned function must be called once its turn is over. */
  acquire(request: RestartRequest): Promise<() => void> {
    return new Promise((resolve) => {
      const end = (): void => {
        this.#restarts = this.#restarts.filter((other) => other !== restart);
        this.#admitWaiting();
      };
      const restart: Restart = { ...request, state: request.hasBegun ? 'down' : 'waiting', admit: () => resolve(end) };
      if (request.hasBegun) restart.admit();
      this.#restarts = [...this.#restarts, restart];
      this.#admitWaiting();
    });
  }

  /** Records that a machine works, and is only being watched. It need not have restarted. */
  markBackInService(machine: string): void {
    const restart = this.#restarts.find((one) => one.machine === machine && one.state === 'down');
    if (restart !== undefined) restart.state = 'watched';
    else if (this.#watched.has(machine)) return;
    this.#watched.add(machine);
    this.#admitWaiting();
    this.#onWatched();
  }

  isWatched(machine: string): boolean {
    return this.#watched.has(machine) && this.#restarts.every((one) => one.machine !== machine || one.state === 'watched');
  }

  /** Resolves when the next machine is back in service. Only the latest caller is told. */
  waitForNextWatch(): Promise<void> {
    return new Promise((resolve) => (this.#onWatched = resolve));
  }

  /** A machine never overtakes its partner, so none waits until its snapshot is too old for a rollback. */
  #admitWaiting(): void {
    const ahead: { readonly restart: Restart; readonly isNext: boolean }[] = [];
    for (const restart of this.#restarts.filter(({ state }) => state === 'waiting')) {
      const begun = this.#restarts.filter(({ state }) => state !== 'waiting');
      const down = begun.filter(({ state }) => state === 'down');
      const isNext = [...begun, ...ahead.map((one) => one.restart)].every(({ role }) => relateMachines(restart.role, role) !== 'partners');
      const rivals = [...down, ...ahead.flatMap((one) => (one.isNext ? one.restart : []))];
      if (isNext && down.length < maxMachinesDown && rivals.every((other) => mayBeDownTogether(restart, other))) {
        restart.state = 'down';
        restart.admit();
      } else ahead.push({ restart, isNext });
    }
  }
}

function mayBeDownTogether(one: RestartRequest, other: RestartRequest): boolean {
  return relateMachines(one.role, other.role) === 'unrelated' && one.mayShare() && other.mayShare();
}
