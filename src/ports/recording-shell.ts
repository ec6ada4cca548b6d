/** Records the commands that pass through a shell, with their answers. Their input is left out, because it may contain secrets. */
import type { Clock } from './clock.ts';
import { ShellError, type CommandResult, type Host, type Shell, type ShellCommand, type ShellErrorKind } from './shell.ts';

export interface RecordedCommand {
  /** The name of a node, or the VMID of a guest. */
  readonly host: string;
  readonly isNode: boolean;
  readonly argv: readonly string[];
  readonly endedAtMs: number;
  readonly answer: CommandResult | { readonly error: ShellErrorKind; readonly detail: string; readonly isSudoRefusal: boolean };
}

export function getRecordedHostName({ name, through }: Host): string {
  return through === undefined ? name : String(through.vmid);
}

export function createRecordingShell(inner: Shell, clock: Clock, onCommand: (command: RecordedCommand) => void): Shell {
  const record = (host: Host, { argv, publicArgv }: ShellCommand, answer: RecordedCommand['answer'] | undefined): void => {
    // One of the administrator's own commands can print anything.
    if (answer === undefined || publicArgv !== undefined) return;
    const isNode = host.through === undefined && host.ssh === undefined;
    onCommand({ host: getRecordedHostName(host), isNode, argv, endedAtMs: clock.now(), answer });
  };
  const recordAndRethrow = (host: Host, commands: readonly ShellCommand[], error: unknown): never => {
    if (error instanceof ShellError)
      for (const command of commands)
        record(host, command, { error: error.kind, detail: error.detail, isSudoRefusal: error.isSudoRefusal });
    throw error;
  };
  return {
    async run(host, command) {
      const result = await inner.run(host, command).catch((error: unknown) => recordAndRethrow(host, [command], error));
      record(host, command, result);
      return result;
    },
    async runAll(host, commands) {
      const results = await inner.runAll(host, commands).catch((error: unknown) => recordAndRethrow(host, commands, error));
      for (const [index, command] of commands.entries()) record(host, command, results[index]);
      return results;
    },
    disconnect: (host) => inner.disconnect(host),
  };
}
