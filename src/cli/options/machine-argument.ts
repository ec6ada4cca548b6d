/** Turns the name of a machine on the command line into that machine, or refuses the command. */
import {
  listMeanings,
  nameNode,
  resolveMachineName,
  type MachineList,
  type NamedMachine,
  type NameProblem,
} from '../../engine/targets/machine-names.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';
import type { CliSession } from '../session.ts';
import { parseVmidReference } from '../../model/guest-selectors/selector.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

/** @param code - Scripts know `unknown-node` from the commands that once took only nodes. */
export function createNameError({ headline, evidence, advice }: NameProblem, code?: 'unknown-node'): CommandRefusedError {
  return new CommandRefusedError(headline, evidence, advice, Exit.usage, code);
}

/** @throws CommandRefusedError unless the word means one machine. */
export function requireMachine<Machine extends NamedMachine>(word: string, list: MachineList<Machine>, code?: 'unknown-node'): Machine {
  const found = resolveMachineName(word, list);
  if ('headline' in found) throw createNameError(found, listMeanings(word, list.machines).length === 0 ? code : undefined);
  return found;
}

/**
 * A VMID needs no guest, because scripts ask for those that may be gone.
 *
 * @throws CommandRefusedError if any other word means no single guest.
 */
export function listNamedVmids(words: readonly string[], list: MachineList): readonly number[] {
  return words.map((word) => {
    const [guest, ...others] = listMeanings(word, list.machines).filter(({ kind }) => kind === 'guest');
    const vmid = parseVmidReference(word) ?? (guest !== undefined && others.length === 0 ? guest : requireMachine(word, list)).vmid;
    if (vmid === undefined)
      throw new CommandRefusedError(`${word} is not a guest`, '', rich`for its updates: ${cmd`proxroll updates ${word}`}`);
    return vmid;
  });
}

/** Spells the values of `--node`. */
export async function spellNodeOption<Options extends { readonly node?: readonly string[] }>(
  session: CliSession,
  options: Options,
): Promise<Options> {
  if (options.node === undefined) return options;
  return { ...options, node: [...new Set(await Promise.all(options.node.map((word) => spellNodeName(session, word))))] };
}

/** Returns the node's own spelling. Any other word stays as it is, because the command knows best why it cannot be used. */
export async function spellNodeName(session: CliSession, word: string): Promise<string> {
  const nodes = await (await session.connectForRecords()).listNodeNames();
  const [node, ...others] = listMeanings(word, nodes.map(nameNode));
  return node === undefined || others.length > 0 ? word : node.name;
}
