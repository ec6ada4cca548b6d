/** Shell wrappers that limit how many expensive commands run at once. */
import { Semaphore } from 'async-mutex';
import type { Argv, ShellCommand, Host, Shell } from './shell.ts';

/**
 * Limits how many calls run at once. A command's timeout starts only when the command gets a slot.
 *
 * @param getQueue - Names the queue of a call, or returns `undefined` if the call is not limited. Each queue has `size` slots.
 */
function withConcurrencyLimit(
  inner: Shell,
  size: number,
  getQueue: (host: Host, commands: readonly ShellCommand[]) => string | undefined,
): Shell {
  const semaphores = new Map<string, Semaphore>();
  const runLimited = <T>(queue: string | undefined, run: () => Promise<T>): Promise<T> => {
    if (queue === undefined) return run();
    const semaphore = semaphores.get(queue) ?? new Semaphore(size);
    semaphores.set(queue, semaphore);
    return semaphore.runExclusive(run);
  };
  return {
    run: (host, command) => runLimited(getQueue(host, [command]), () => inner.run(host, command)),
    runAll: (host, commands) => runLimited(getQueue(host, commands), () => inner.runAll(host, commands)),
    disconnect: (host) => inner.disconnect(host),
  };
}

const perlToolPattern = /^(qm|pct|ha-manager|pve[a-z0-9-]+)$/;
/** These programs may start a command from their arguments as a child. `systemd-run` is not one of them: its command is a child of systemd. */
const wrappers: readonly string[] = ['env', 'timeout', 'perl'];

/** Returns the Perl tool that the command may start, with its subcommand, such as `qm status`. */
function findPerlTool(argv: Argv): string | undefined {
  const index = argv.findIndex((word) => perlToolPattern.test(word));
  return index === 0 || (index > 0 && wrappers.includes(argv[0])) ? argv.slice(index, index + 2).join(' ') : undefined;
}

/**
 * Runs one of Proxmox VE's Perl tools at a time on the local node, because each loads the whole API into more than 100 MB of memory.
 * Anything that takes long has to run in a transient unit instead.
 *
 * The subcommands take turns, so that a query for each of a hundred guests does not delay a guest that is waiting to be started.
 */
export function limitConcurrentPerlTools(inner: Shell): Shell {
  const findLocalTool = ({ own }: Host, commands: readonly ShellCommand[]): string | undefined =>
    own ? commands.map(({ argv }) => findPerlTool(argv)).find((tool) => tool !== undefined) : undefined;
  const oneTool = withConcurrencyLimit(inner, 1, (host, commands) => (findLocalTool(host, commands) === undefined ? undefined : 'all'));
  return withConcurrencyLimit(oneTool, 1, findLocalTool);
}

/** Allows at most four concurrent commands in the guests of each node. */
export function limitConcurrentGuestCommands(inner: Shell): Shell {
  return withConcurrencyLimit(inner, 4, ({ through }, commands) =>
    commands.some(({ isIdle }) => isIdle) ? undefined : through?.node.name,
  );
}
