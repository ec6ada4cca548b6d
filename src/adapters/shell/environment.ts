/** Defines the environment and the limits that apply to all commands, both local and remote. */

const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export const COMMAND_ENV = { LC_ALL: 'C', TERM: 'dumb', PATH: SYSTEM_PATH } as const;

/**
 * This limit applies to stdout and to stderr unless a command sets its own. The largest normal outputs, such as package lists and simulated
 * release upgrades, are a few hundred KB.
 */
export const DEFAULT_MAX_OUTPUT_BYTES = 4 * 1024 * 1024;

/** A remote command is killed slightly after its deadline, so that the caller times out first. */
const GRACE_S = 5;

/** Returns the number of seconds after which the remote host kills a command. */
export function getRemoteTimeoutS(deadlineMs: number): number {
  return Math.ceil(deadlineMs / 1000) + GRACE_S;
}
