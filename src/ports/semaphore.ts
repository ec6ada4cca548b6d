/** A semaphore, and shell wrappers that use it to limit how many expensive commands run at once. */
import type { ShellCommand, Host, Shell } from './shell.ts';

export interface Semaphore {
  /**
   * Waits until a slot is free. Callers get their slots in the order in which they asked.
   *
   * @returns The function that releases the slot. Calling it twice is harmless.
   */
  acquire(): Promise<() => void>;
}

export function createSemaphore(size: number): Semaphore {
  let free = size;
  const waiting: (() => void)[] = [];
  const createRelease = (): (() => void) => {
    let isReleased = false;
    return () => {
      if (isReleased) return;
      isReleased = true;
      const next = waiting.shift();
      if (next === undefined) free += 1;
      else next();
    };
  };
  return {
    async acquire() {
      if (free > 0) free -= 1;
      else await new Promise<void>((resolve) => waiting.push(resolve));
      return createRelease();
    },
  };
}

/**
 * Limits how many commands run at once, because each Proxmox VE command-line tool loads the whole API, at a measured cost of 137 MB of
 * memory and one second of CPU time. A command's timeout starts only when the command gets a slot.
 *
 * @param getSemaphore - Returns the semaphore for a call, or `undefined` if the call is not limited.
 */
function withConcurrencyLimit(inner: Shell, getSemaphore: (host: Host, commands: readonly ShellCommand[]) => Semaphore | undefined): Shell {
  const runWithSlot = async <T>(semaphore: Semaphore, run: () => Promise<T>): Promise<T> => {
    const release = await semaphore.acquire();
    try {
      return await run();
    } finally {
      release();
    }
  };
  const runLimited = <T>(semaphore: Semaphore | undefined, run: () => Promise<T>): Promise<T> =>
    semaphore === undefined ? run() : runWithSlot(semaphore, run);
  return {
    run: (host, command) => runLimited(getSemaphore(host, [command]), () => inner.run(host, command)),
    runAll: (host, commands) => runLimited(getSemaphore(host, commands), () => inner.runAll(host, commands)),
    disconnect: (host) => inner.disconnect(host),
  };
}

/** Allows at most two concurrent `pvesh` commands, all of which run on the local node. */
export function limitConcurrentPvesh(inner: Shell): Shell {
  const semaphore = createSemaphore(2);
  return withConcurrencyLimit(inner, ({ own }, commands) =>
    own && commands.some(({ argv }) => argv[0] === 'pvesh') ? semaphore : undefined,
  );
}

/** Allows at most four concurrent `pct exec` or `qm guest exec` commands per node. */
export function limitConcurrentGuestCommands(inner: Shell): Shell {
  const semaphore = new Map<string, Semaphore>();
  return withConcurrencyLimit(inner, ({ through }) => {
    if (through === undefined) return undefined;
    const found = semaphore.get(through.node.name) ?? createSemaphore(4);
    semaphore.set(through.node.name, found);
    return found;
  });
}
