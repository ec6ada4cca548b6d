/** Defines the exit codes, and the explanations that `proxroll explain` and the manual give for them. */
import type { ProblemCodeExplanation } from '../../model/run/finding.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export const Exit = {
  ok: 0,
  bug: 1,
  usage: 2,
  blocked: 3,
  paused: 4,
  busy: 5,
  incomplete: 6,
} as const;

export type ExitCode = (typeof Exit)[keyof typeof Exit];

export const exitCodeExplanations: Readonly<Record<keyof typeof Exit, ProblemCodeExplanation>> = {
  ok: {
    means: 'The command succeeded, or there was nothing to do.',
    fix: '',
    more: 'You also get this code when you stop watching with Ctrl-C, or when the node that runs proxroll reboots. The run continues in both cases. `drain` and `undrain` exit with 5 after Ctrl-C, because the node is not ready yet.',
  },
  bug: {
    means: 'proxroll hit an internal error, or its process died during a run (killed, out of memory).',
    fix: rich`Find the cause with ${cmd`journalctl -u proxroll`}, then continue the run with ${cmd`proxroll resume`}. Please report the bug, and include the output of the command with \`--debug\`.`,
  },
  usage: {
    means: 'The command line or the configuration is wrong, this is not a Proxmox VE node, or you are not root. Nothing was changed.',
    fix: 'Do what the message says.',
    more: 'You also get this code when the output cannot be written, or when `run` needs a confirmation but has no terminal.',
  },
  blocked: {
    means: 'A failed check prevents the run. Nothing was changed.',
    fix: '`proxroll check` lists every reason with its fix.',
    more: '`drain` and `undrain` also exit with this code if their run was cancelled. Guests may have been moved by then. You also get this code when a full or read-only disk stops a command, and there is no run to resume.',
  },
  paused: {
    means: 'A run is paused, waiting for you or for its next maintenance window. While it waits for you, no node is patched.',
    fix: '`proxroll status` shows why the run is paused and what to do.',
    more: '`status` also exits with this code if the run was interrupted, and `cancel` if a temporary change could not be undone.',
  },
  busy: {
    means: 'Another run is in progress, on this node or another one. Nothing was changed.',
    fix: rich`Wait for the other run to end. To watch it, run ${cmd`proxroll status --follow`} on the node named in the message.`,
    more: '`drain` and `undrain` also exit with this code if you stop watching with Ctrl-C. Their run goes on changing the cluster.',
  },
  incomplete: {
    means:
      'The run finished, but a node, guest, machine, network device or certificate failed, or something that the run changed was not responding at the end.',
    fix: '`proxroll status` shows what failed and why. The next run will try again.',
    more: 'A scheduled run that is postponed after it has made its plan ends with this code too. `status` exits with this code while a machine or a schedule needs attention, or its data is out of date; `proxroll updates --refresh` notices a repair. `undrain` and `cancel` also exit with this code after releasing a drained node whose journal is lost. They print what is left for you to undo.',
  },
};
