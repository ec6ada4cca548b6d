/** Places for work that may only be done a few times at once. */
import type { ShellCommand, Host, Shell } from './shell.ts';

export interface Semaphore {
  /** Resolves when there is a place, in the order of the calls. @returns what frees it; safe to call twice */
  acquire(): Promise<() => void>;
}

export function createSemaphore(size: number): Semaphore {
  let free = size;
  const waiting: (() => void)[] = [];
  const giver = (): (() => void) => {
    let given = false;
    return () => {
      if (given) return;
      given = true;
      const next = waiting.shift();
      if (next === undefined) free += 1;
      else next();
    };
  };
  return {
    async acquire() {
      if (free > 0) free -= 1;
      else await new Promise<void>((resolve) => waiting.push(resolve));
      return giver();
    },
  };
}

/**
 * Tools of Proxmox VE load all of its API: 137 MB of memory and a second of a core (measured), on a node that has guests beside it. The deadline of a
 * command counts from the moment it has its place.
 * @param placesFor where the call has to take a place, if anywhere
 */
function withConcurrencyLimit(inner: Shell, placesFor: (host: Host, commands: readonly ShellCommand[]) => Semaphore | undefined): Shell {
  const inPlace = async <T>(places: Semaphore, act: () => Promise<T>): Promise<T> => {
    const leave = await places.acquire();
    try {
      return await act();
    } finally {
      leave();
    }
  };
  const called = <T>(places: Semaphore | undefined, act: () => Promise<T>): Promise<T> =>
    places === undefined ? act() : inPlace(places, act);
  return {
    run: (host, command) => called(placesFor(host, [command]), () => inner.run(host, command)),
    runAll: (host, commands) => called(placesFor(host, commands), () => inner.runAll(host, commands)),
    disconnect: (host) => inner.disconnect(host),
  };
}

/** At most two `pvesh` at once, which all run on the own node. */
export function limitConcurrentPvesh(inner: Shell): Shell {
  const places = createSemaphore(2);
  return withConcurrencyLimit(inner, ({ own }, commands) => (own && commands.some(({ argv }) => argv[0] === 'pvesh') ? places : undefined));
}

/** At most four `pct exec` or `qm guest exec` at once on each node. */
export function limitConcurrentGuestCommands(inner: Shell): Shell {
  const places = new Map<string, Semaphore>();
  return withConcurrencyLimit(inner, ({ through }) => {
    if (through === undefined) return undefined;
    const found = places.get(through.node.name) ?? createSemaphore(4);
    places.set(through.node.name, found);
    return found;
  });
}
