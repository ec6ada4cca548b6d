/** Reads the advice of a trial's run, and types it on pve1. */
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import type { SimulatedProgram } from '../../../test/cli/simulated-program.ts';
import type { CommandOutcome } from '../../command.ts';
import { toArgv } from './setup.ts';

const separatorPattern = /; | && /;
const commandPattern = String.raw`(?:qm|pct|zfs|lvcreate)(?: [\w@#/.:'-]+)+`;
const manualPattern = new RegExp(`(?<=on pve1: )${commandPattern}(?:(?:; | && )${commandPattern})*`, 'g');
/** The command with `--no-save` does not match. */
const requestPattern = /proxroll rollback \d+ --snapshot [\w-]+(?=;|$)/gm;

export class Operator {
  /** @param log - What the run has printed. Each typed command is added, with its output. */
  constructor(
    readonly program: SimulatedProgram,
    readonly log: string[],
  ) {}

  /** Returns the last printed commands that roll the guest back. Only a rollback that has stopped halfway needs those of Proxmox VE. */
  findRollbackAdvice(): readonly string[] {
    const text = this.log.join('\n');
    const manual = text.match(manualPattern)?.filter((offer) => /(qm|pct) rollback/.test(offer));
    return (manual?.at(-1) ?? text.match(requestPattern)?.at(-1))?.split(separatorPattern) ?? [];
  }

  /** Types the commands up to the first failure, and returns that. */
  async type(commands: readonly string[]): Promise<readonly string[]> {
    if (commands.length === 0) return ['none were printed'];
    for (const command of commands) {
      const { exitCode, stderr } = await this.#run(command);
      if (exitCode !== 0) return [`${command}: exit code ${exitCode}: ${stderr.trim()}`];
    }
    return [];
  }

  /** Types the first command, and returns the text with which proxroll refuses it. The text is empty if it does not. */
  async readRefusal([command]: readonly string[]): Promise<string> {
    const outcome = command === undefined ? undefined : await this.#run(command);
    return outcome?.exitCode === Exit.blocked ? outcome.stderr : '';
  }

  async #run(command: string): Promise<Pick<CommandOutcome, 'exitCode' | 'stderr'>> {
    const { program, log } = this;
    const { world } = program;
    const argv = toArgv(command.replaceAll("'", ''));
    log.push(`$ ${command}`);
    if (argv[0] !== 'proxroll') return program.drive(world.log.withoutRecordingCommands(() => world.execute(world.node('pve1'), argv)));
    const { exit, out, err } = await program.calls([...argv.slice(1), '--yes']);
    await program.ends();
    log.push(`${err}${out}`.trimEnd());
    return { exitCode: exit, stderr: err };
  }
}

/**
 * The commands have lines of their own, which are indented further than the words around them. The pools are too small for some saves, so
 * the operator takes `--no-save` where it is offered.
 */
export function listCommandsOfRefusal(text: string): readonly string[] {
  const commands = (text.match(/(?<=^ {12})\S.*/gm) ?? []).flatMap((line) => line.split(separatorPattern));
  const unsaved = commands.filter((command) => command.endsWith('--no-save'));
  return unsaved.length > 0 ? unsaved : commands;
}
