/** Defines why a run can pause. A paused run stops at a safe point until an administrator decides how to continue. */
import type { AcceptableFinding } from './acceptance.ts';

interface PauseTraits {
  /** True if the problem was detected before an upgrade or reboot started. */
  readonly gate?: true;
  /** True if the pause affects the whole run and not only the current machine. */
  readonly affectsWholeRun?: true;
  /** True if the node could not be drained. The configuration may let the run continue without that node. */
  readonly stuck?: true;
  /** The severity of the notification, which defaults to `error`. */
  readonly severity?: 'info' | 'warning';
}

/** This table lists every pause code. `proxroll explain` documents each of them. */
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
  'ceph.restart': {},
  'upgrade.failed': {},
  'upgrade.deadline': {},
  'upgrade.incomplete': {},
  'hook.failed': { gate: true },
  'guard.failed': {},
  'trial.failed': { gate: true },
  'rollback.failed': {},
  'certificate.failed': {},
  'reboot.unsafe': { gate: true },
  'reboot.refused': {},
  'reboot.deadline': {},
  'reboot.old-kernel': {},
  'node.drained': { severity: 'info' },
  'undrain.not-ready': {},
  'rejoin.deadline': {},
  'rejoin.kernel-error': {},
  'node.kernel-error': { gate: true },
  'canary.failed': {},
  'canary.not-tried': {},
  'return.deadline': {},
  'return.failed': {},
  'clean-up.failed': {},
  'balancer.failed': {},
  'host.silent': {},
  'foreign.unparsable': {},
  'window.closed': { affectsWholeRun: true, severity: 'warning' },
  'run.deadline': { affectsWholeRun: true, severity: 'warning' },
  'lock.lost': { affectsWholeRun: true },
  'service.killed': { affectsWholeRun: true },
  'cluster.unready': { affectsWholeRun: true },
  asked: { affectsWholeRun: true, severity: 'info' },
} as const satisfies Readonly<Record<string, PauseTraits>>;

export type PauseCode = keyof typeof traitsByPauseCode;
export const pauseCodes = Object.keys(traitsByPauseCode) as readonly PauseCode[];

/** Returns no traits for an unknown code, because a journal may come from a different release. */
export function getPauseCodeProperties(code: PauseCode): PauseTraits {
  return Object.hasOwn(traitsByPauseCode, code) ? traitsByPauseCode[code] : {};
}

export function describePauseWaitCondition(code: PauseCode): 'you' | 'the next window' {
  return code === 'window.closed' ? 'the next window' : 'you';
}

export interface PauseReason {
  readonly headline: string;
  readonly evidence: string;
  readonly advice: string;
  /** The kernel errors that caused the pause. If the user resumes the run, these errors are treated as accepted. */
  readonly kernelErrors?: readonly string[];
  /**
   * The VMIDs of the stopped or unresponsive guests that caused the pause. If the user resumes the run, their state is treated as accepted.
   */
  readonly guestsDown?: readonly number[];
  /** The nodes whose lost storages caused the pause. If the user resumes the run, it does not wait for them again. */
  readonly unhealthyNodes?: readonly string[];
  /** The problems behind the pause that the user may override with `proxroll resume --accept`. A plain `resume` does not override them. */
  readonly acceptable?: readonly AcceptableFinding[];
}

/** The obstacle for which a timer's run undoes its temporary changes and ends, instead of pausing. */
export interface Postponement extends Pick<PauseReason, 'headline' | 'evidence' | 'advice'> {
  readonly code: PauseCode;
}

/**
 * A pause reason whose advice can be a function of the retry command. The retry command is `proxroll resume` if the run pauses, and a
 * different command if the run skips the machine and continues.
 */
export interface PauseReasonTemplate extends Omit<PauseReason, 'advice'> {
  readonly advice: string | ((retryCommand: string) => string);
  /** The advice without the closing instruction to resume. It is used when the advice of another pause follows. */
  readonly remedy?: string;
  /** The VMIDs of the guests that did not start on a patched node or migrate to it. Unlike `guestsDown`, a resume accepts nothing for them. */
  readonly failedGuests?: readonly number[];
  /** The node on which `failedGuests` have failed, if that is not the node whose turn it is. */
  readonly failedOn?: string;
}

export function toPauseReason(
  { remedy: _remedy, failedGuests: _failedGuests, failedOn: _failedOn, ...draft }: PauseReasonTemplate,
  retryCommand: string,
): PauseReason {
  return { ...draft, advice: typeof draft.advice === 'string' ? draft.advice : draft.advice(retryCommand) };
}

export class PauseError extends Error {
  override readonly name = 'PauseError';
  readonly reason: PauseReason;
  constructor(
    readonly code: PauseCode,
    readonly draft: PauseReasonTemplate,
    options?: { readonly cause?: unknown },
  ) {
    const reason = toPauseReason(draft, 'proxroll resume');
    super(`${reason.headline}: ${reason.evidence}. Next: ${reason.advice}`, options);
    this.reason = reason;
  }
}
