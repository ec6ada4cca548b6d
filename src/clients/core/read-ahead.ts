/** Lets several independent readers share one round trip, because each entry into a guest starts a dozen processes. */
import type { CommandResult, Shell, ShellCommand } from '../../ports/shell.ts';
import type { HostShell } from './command.ts';
import type { Query } from './query.ts';

const toKey = ({ argv }: ShellCommand): string => JSON.stringify(argv);

/**
 * Runs the queries now. The returned shell answers from memory whenever all the commands of a batch have succeeded before, so it is meant
 * for one look at the machine, in which nothing is changed.
 */
export async function readAhead({ shell, host }: HostShell, queries: readonly Query<unknown>[]): Promise<HostShell> {
  const answers = new Map<string, CommandResult>();
  const recall = (target: HostShell['host'], command: ShellCommand): CommandResult | undefined =>
    target.name === host.name ? answers.get(toKey(command)) : undefined;
  const runAll: Shell['runAll'] = async (target, commands) => {
    const known = commands.flatMap((command) => recall(target, command) ?? []);
    if (known.length === commands.length) return known;
    const results = await shell.runAll(target, commands);
    for (const [at, command] of commands.entries()) {
      const result = results[at];
      if (target.name === host.name && result?.exitCode === 0 && result.failure === undefined) answers.set(toKey(command), result);
    }
    return results;
  };
  await runAll(
    host,
    queries.map(({ command }) => command),
  );
  const run: Shell['run'] = async (target, command) => recall(target, command) ?? shell.run(target, command);
  return { host, shell: { run, runAll, disconnect: (target) => shell.disconnect(target) } };
}
