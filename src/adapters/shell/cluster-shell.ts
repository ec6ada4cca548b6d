/** The shell for all machines: picks the way to each, and notes every command for the log. */
import { limitConcurrentGuestCommands, limitConcurrentPvesh } from '../../ports/semaphore.ts';
import { ShellError, type CommandResult, type ShellCommand, type CommandLogEntry, type Host, type Shell } from '../../ports/shell.ts';
import type { Clock } from '../../ports/clock.ts';

interface ClusterShellOptions {
  readonly local: Shell;
  readonly ssh: Shell;
  /** For hosts that are reached through a node. */
  readonly guests: Shell;
  readonly machineSsh?: Shell;
  readonly clock: Clock;
  readonly onCommand: (note: CommandLogEntry) => void;
}

export function createClusterShell({ local, ssh, guests, machineSsh = guests, clock, onCommand }: ClusterShellOptions): Shell {
  const own = limitConcurrentPvesh(local);
  const inGuests = limitConcurrentGuestCommands(guests);
  const shellOf = ({ own: isOwn, through, ssh: way }: Host): Shell => {
    if (way !== undefined) return machineSsh;
    return through !== undefined ? inGuests : isOwn ? own : ssh;
  };
  const answered = (host: Host, { argv }: ShellCommand, { tookMs, exitCode }: CommandResult): void =>
    onCommand({ host: host.name, argv, tookMs, outcome: { kind: 'answered', exitCode } });
  const noted = async <T>(host: Host, commands: readonly ShellCommand[], act: (shell: Shell) => Promise<T>): Promise<T> => {
    const started = clock.elapsed();
    try {
      return await act(shellOf(host));
    } catch (error) {
      const [argv, why] = error instanceof ShellError ? [error.argv, error.kind] : [commands[0]?.argv, 'bug' as const];
      if (argv !== undefined) onCommand({ host: host.name, argv, tookMs: clock.elapsed() - started, outcome: { kind: 'failed', why } });
      throw error;
    }
  };
  return {
    async run(host, command) {
      const answer = await noted(host, [command], (shell) => shell.run(host, command));
      answered(host, command, answer);
      return answer;
    },
    async runAll(host, commands) {
      const answers = await noted(host, commands, (shell) => shell.runAll(host, commands));
      commands.forEach((command, index) => {
        const answer = answers[index];
        if (answer !== undefined) answered(host, command, answer);
      });
      return answers;
    },
    disconnect: (host) => shellOf(host).disconnect(host),
  };
}
