/** Defines the exit codes, and the explanations that `proxroll explain` and the manual give for them. */
import type { Explanation } from '../model/run/finding.ts';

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

export const exitCodeExplanations: Readonly<Record<keyof typeof Exit, Explanation>> = {
  ok: {
    means: 'Done, or there was nothing to do.',
    fix: '',
    more: 'Also when you stopped watching a run with ^C, or its node went down for its own reboot: the run continues when that is back.',
  },
  bug: {
    means: 'Internal error in proxroll, or its process ended in the middle of a run (killed, out of memory).',
    fix: '`journalctl -u proxroll` says why; `proxroll resume` continues the run. Please report a bug with what the command prints with `--debug`.',
  },
  usage: {
    means: 'The command line or the configuration is wrong, this is no Proxmox VE node, or you are not root. Nothing was touched.',
    fix: 'Do what the message says.',
    more: 'Also when output could not be written, and when `run` has to ask but has no terminal.',
  },
  blocked: {
    means: 'A check prevents it. Nothing was touched.',
    fix: '`proxroll check` lists every reason with its fix.',
  },
  paused: {
    means: 'A run is paused and waits for you, or for its next window. No other one starts meanwhile.',
    fix: '`proxroll status` says why and what to do.',
    more: '`status` also ends so when the process of the run is gone, `cancel` when a temporary change could not be undone.',
  },
  busy: {
    means: 'Another run is in progress, on this node or another one. Nothing was touched.',
    fix: 'Wait for its end: `proxroll status --follow` on the node that is named.',
  },
  incomplete: {
    means:
      'The run finished, but a guest, machine, network device or certificate failed, or something that it touched does not answer at the end.',
    fix: '`proxroll status` names it with the reason. The next run tries it again.',
  },
};
