/** Reasons to pause: the run stops at a safe point, and a person decides how it continues. */

interface PauseTraits {
  /** Found before an upgrade or a reboot begins. */
  readonly gate?: true;
  /** It concerns the whole run, whichever machine's turn it is. */
  readonly whole?: true;
  /** The node could not be emptied: the configuration may let the run continue without it. */
  readonly stuck?: true;
  /** Of the notification; `error` if missing. */
  readonly severity?: 'info' | 'warning';
}

/** Every reason a run can pause for. `proxroll explain` has a text for each. */
const traitsByPauseCode = {
  'check.blocked': { gate: true },
  'refresh.failed': {},
  'fetch.failed': {},
  'plan.moved': { gate: true },
  'maintenance.deadline': {},
  'first-node.done': { severity: 'warning' },
  'drain.no-target': { stuck: true },
  'drain.refused': { stuck: true },
  'drain.deadline': { stuck: true },
  'guest.lost': {},
  'guest.unresponsive': {},
  'protect.failed': {},
  'upgrade.failed': {},
  'upgrade.deadline': {},
  'upgrade.incomplete': {},
  'guard.failed': {},
  'trial.failed': { gate: true },
  'certificate.failed': {},
  'reboot.unsafe': { gate: true },
  'reboot.refused': {},
  'reboot.deadline': {},
  'reboot.old-kernel': {},
  'rejoin.deadline': {},
  'rejoin.kernel-error': {},
  'return.deadline': {},
  'clean-up.failed': {},
  'balancer.failed': {},
  'host.silent': {},
  'foreign.unparsable': {},
  'window.closed': { whole: true, severity: 'warning' },
  'run.deadline': { whole: true, severity: 'warning' },
  'lock.lost': { whole: true },
  'cluster.unready': { whole: true },
  asked: { whole: true, severity: 'info' },
} as const satisfies Readonly<Record<string, PauseTraits>>;

export type PauseCode = keyof typeof traitsByPauseCode;
export const pauseCodes = Object.keys(traitsByPauseCode) as readonly PauseCode[];

/** A journal may have a code that only another release knows. */
export function getPauseTraits(code: PauseCode): PauseTraits {
  return Object.hasOwn(traitsByPauseCode, code) ? traitsByPauseCode[code] : {};
}

/** What a paused run waits for. */
export function describePauseWaitsFor(code: PauseCode): 'you' | 'the next window' {
  return code === 'window.closed' ? 'the next window' : 'you';
}

export interface PauseReason {
  readonly what: string;
  readonly seen: string;
  readonly next: string;
  /** Kernel errors, if they are the reason: resuming accepts them. */
  readonly kernelErrors?: readonly string[];
  /** Guests that do not run or answer after their node's turn, by vmid, if they are the reason: resuming accepts it. */
  readonly guestsDown?: readonly number[];
}

export class PauseError extends Error {
  override readonly name = 'Pause';
  constructor(
    readonly code: PauseCode,
    readonly reason: PauseReason,
    options?: { readonly cause?: unknown },
  ) {
    super(`${reason.what}: ${reason.seen}. Next: ${reason.next}`, options);
  }
}
