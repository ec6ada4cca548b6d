/** A machine that answers commands from a table. */
import type { HostShell } from '../../src/clients/core/command.ts';
import type { CommandResult, ShellCommand } from '../../src/ports/shell.ts';

/** Maps a part of a command line to its output, or to its exit code. The first match wins, and any other program is not installed. */
export type Answers = Readonly<Record<string, string | number>>;

export function createAnsweringHost(name: string, answers: Answers): HostShell {
  const answer = ({ argv }: ShellCommand): CommandResult => {
    const [, found = 127] = Object.entries(answers).find(([part]) => argv.join(' ').includes(part)) ?? [];
    const stderr = found === 127 ? 'No such file or directory' : 'Connection timed out';
    return typeof found === 'number'
      ? { exitCode: found, stdout: '', stderr, tookMs: 1 }
      : { exitCode: 0, stdout: found, stderr: '', tookMs: 1 };
  };
  return {
    host: { name, own: false },
    shell: {
      run: (_host, command) => Promise.resolve(answer(command)),
      runAll: (_host, commands) => Promise.resolve(commands.map(answer)),
      disconnect: () => Promise.resolve(),
    },
  };
}
