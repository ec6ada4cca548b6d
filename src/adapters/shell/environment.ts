/** What all commands have in common, on the own node and on others. */

const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export const COMMAND_ENV = { LC_ALL: 'C', TERM: 'dumb', PATH: SYSTEM_PATH } as const;

/**
 * What a command may print on stdout and on stderr, unless it says otherwise. The longest usual answers, package lists and simulations of whole
 * releases, have some hundred KB.
 */
export const DEFAULT_MAX_OUTPUT_BYTES = 4 * 1024 * 1024;

/** A command may run longer on its node than its deadline, so that the caller gives up first. */
const GRACE_S = 5;

/** After how many seconds a command is ended on its node. */
export function getRemoteTimeoutS(deadlineMs: number): number {
  return Math.ceil(deadlineMs / 1000) + GRACE_S;
}
