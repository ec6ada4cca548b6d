/**
 * Spares a machine the questions that apt has already answered in this process. An answer holds until one of apt's or dpkg's files changes,
 * which the same round trip finds out. Each solver run costs about a second of CPU.
 */
import type { Ports } from '../../ports/ports.ts';
import type { CommandResult, Host, Shell, ShellCommand } from '../../ports/shell.ts';
import type { StateStore } from '../../ports/store.ts';
import type { HostShell } from '../core/command.ts';
import { parseQueryCommandResult } from '../core/query.ts';
import { configuredRepositoriesQuery, fetchedRepositoriesQuery, heldPackagesQuery } from './apt-get.ts';
import { aptFilesFingerprintQuery } from './package-state.ts';

interface Answers {
  readonly fingerprint: string;
  readonly byCommand: Map<string, CommandResult>;
}

/** A process wraps its shell in several ways, but has one store. */
const answersByStore = new WeakMap<StateStore, Map<string, Answers>>();

const otherReusableQueries = [fetchedRepositoriesQuery, configuredRepositoriesQuery, heldPackagesQuery];

function isReusable({ argv }: ShellCommand): boolean {
  return (argv.includes('apt-get') && argv.includes('-s')) || otherReusableQueries.some(({ command }) => command.argv === argv);
}

const toKey = ({ argv }: ShellCommand): string => JSON.stringify(argv);

export function withReusedAptAnswers(host: Host, { shell, store }: Pick<Ports, 'shell' | 'store'>): HostShell {
  const byHost = answersByStore.get(store) ?? new Map<string, Answers>();
  answersByStore.set(store, byHost);
  const runAll: Shell['runAll'] = async (target, commands) => {
    if (!commands.some(isReusable)) return shell.runAll(target, commands);
    const earlier = byHost.get(target.name);
    const known = commands.map((command) => earlier?.byCommand.get(toKey(command)));
    // The files are read first, so that a change during the other commands makes their answers stale.
    const [files, ...fresh] = await shell.runAll(target, [aptFilesFingerprintQuery.command, ...commands.filter((_, at) => !known[at])]);
    const fingerprint = parseQueryCommandResult(aptFilesFingerprintQuery, files, target.name);
    const isUnchanged = fingerprint.known && fingerprint.value === earlier?.fingerprint;
    const stale = isUnchanged ? [] : commands.filter((_, at) => known[at]);
    const repeated = stale.length === 0 ? [] : [...(await shell.runAll(target, stale))];
    const results = known.flatMap((answer) => (answer === undefined ? fresh.shift() : isUnchanged ? answer : repeated.shift()) ?? noResult);
    const byCommand = isUnchanged ? earlier.byCommand : new Map<string, CommandResult>();
    for (const [at, command] of commands.entries()) {
      const result = results[at];
      if (isReusable(command) && result?.exitCode === 0 && result.failure === undefined) byCommand.set(toKey(command), result);
    }
    if (fingerprint.known) byHost.set(target.name, { fingerprint: fingerprint.value, byCommand });
    else byHost.delete(target.name);
    return results;
  };
  return {
    host,
    shell: { run: (target, command) => shell.run(target, command), runAll, disconnect: (target) => shell.disconnect(target) },
  };
}

const noResult: CommandResult = { exitCode: 1, stdout: '', stderr: '', tookMs: 0, failure: 'no result was returned' };
