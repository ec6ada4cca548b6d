/** Defines the environment and the limits that apply to all commands, both local and remote. */

const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export const COMMAND_ENV = { LC_ALL: 'C', TERM: 'dumb', PATH: SYSTEM_PATH } as const;

/**
 * The default size limit for a command's stdout and for its stderr. The largest normal outputs, such as package lists and simulated release
 * upgrades, are a few hundred KB.
 */
export const DEFAULT_MAX_OUTPUT_BYTES = 4 * 1024 * 1024;

/** The remote host kills a command this many seconds after its deadline, so that the local timeout always fires first. */
const GRACE_S = 5;

/** Returns the number of seconds after which the remote host kills a command. */
export function getRemoteTimeoutS(deadlineMs: number): number {
  return Math.ceil(deadlineMs / 1000) + GRACE_S;
}
