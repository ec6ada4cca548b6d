/** Defines the codes by which `--json` identifies a failure. Scripts compare them, so a code never changes its meaning. */
import { Exit, type ExitCode } from './exit-codes.ts';

export const errorCodeMeanings = {
  usage: 'The command line is wrong, or the command cannot do what it was asked.',
  'invalid-config': 'The configuration has mistakes, which `problems` lists.',
  'not-root': 'The command needs root.',
  'not-proxmox': 'This machine is not a Proxmox VE node.',
  'unsupported-proxmox': 'The Proxmox VE release is too old.',
  'unknown-node': 'The cluster has no node with that name.',
  'unknown-run': 'No run, or more than one, matches that id.',
  blocked: 'A failed check prevents the work.',
  paused: 'A run is paused or interrupted.',
  busy: 'Another run or command is in progress.',
  incomplete: 'The run ended, but something failed.',
  'ssh-failed': 'A machine could not be reached, or refused the login.',
  'command-failed': 'A command on a machine failed.',
  'unparsable-output': 'A command on a machine printed something that proxroll cannot read.',
  'journal-damaged': "A run's journal cannot be read.",
  'disk-unwritable': 'A disk is full or read-only.',
  'file-inaccessible': 'A file cannot be read or written.',
  upgraded: 'proxroll was upgraded during the run, which continues. The exit code is 0.',
  bug: 'An internal error, or the service died.',
} as const;

export type ErrorCode = keyof typeof errorCodeMeanings;

/** Returns the code of a failure about which nothing is known but its exit code. */
export function getDefaultErrorCode(exit: ExitCode): ErrorCode {
  const codes = ['usage', 'blocked', 'paused', 'busy', 'incomplete'] as const;
  return codes.find((code) => Exit[code] === exit) ?? 'bug';
}
