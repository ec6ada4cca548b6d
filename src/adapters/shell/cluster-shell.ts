/** Routes each command to the right shell for its host (local, SSH or guest), and reports it for the debug log. */
import { limitConcurrentGuestCommands, limitConcurrentPerlTools } from '../../ports/command-limits.ts';
import { ShellError, type CommandResult, type ShellCommand, type CommandLogEntry, type Host, type Shell } from '../../ports/shell.ts';
import type { Clock } from '../../ports/clock.ts';

interface ClusterShellOptions {
  readonly local: Shell;
  readonly ssh: Shell;
  /** Runs commands inside VMs and containers, by way of the node that hosts them. */
  readonly guests: Shell;
  readonly machineSsh?: Shell;
  readonly clock: Clock;
  readonly onCommand: (note: CommandLogEntry) => void;
}

export function createClusterShell({ local, ssh, guests, machineSsh = guests, clock, onCommand }: ClusterShellOptions): Shell {
  const limitedLocal = limitConcurrentPerlTools(local);
  const limitedGuests = limitConcurrentGuestCommands(guests);
  const chooseShell = ({ own: isOwn, through, ssh: sshTarget }: Host): Shell => {
    if (sshTarget !== undefined) return machineSsh;
    return through !== undefined ? limitedGuests : isOwn ? limitedLocal : ssh;
  };
  const logResult = (host: Host, { argv, publicArgv }: ShellCommand, { tookMs, exitCode }: CommandResult): void =>
    onCommand({ host: host.name, argv: publicArgv ?? argv, tookMs, outcome: { kind: 'answered', exitCode } });
  const logFailures = async <T>(host: Host, commands: readonly ShellCommand[], action: (shell: Shell) => Promise<T>): Promise<T> => {
    const started = clock.elapsed();
    try {
      return await action(chooseShell(host));
    } catch (error) {
      const [failedArgv, why] = error instanceof ShellError ? [error.argv, error.kind] : [commands[0]?.argv, 'bug' as const];
      const argv = commands.find(({ publicArgv }) => publicArgv !== undefined)?.publicArgv ?? failedArgv;
      if (argv !== undefined) onCommand({ host: host.name, argv, tookMs: clock.elapsed() - started, outcome: { kind: 'failed', why } });
      throw error;
    }
  };
  return {
    async run(host, command) {
      const result = await logFailures(host, [command], (shell) => shell.run(host, command));
      logResult(host, command, result);
      return result;
    },
    async runAll(host, commands) {
      const results = await logFailures(host, commands, (shell) => shell.runAll(host, commands));
      commands.forEach((command, index) => {
        const result = results[index];
        if (result !== undefined) logResult(host, command, result);
      });
      return results;
    },
    disconnect: (host) => chooseShell(host).disconnect(host),
  };
}
