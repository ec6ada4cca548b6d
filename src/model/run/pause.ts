/** Defines why a run can pause. A paused run stops at a safe point until an administrator decides how to continue. */
import type { AcceptableFinding } from './acceptance.ts';
import { cmd, isRichText, type RichText } from '../text/rich-text.ts';

interface PauseTraits {
  /** True if the problem was detected before an upgrade or reboot started. */
  readonly gate?: true;
  /** True if the pause affects the whole run and not only the current machine. */
  readonly affectsWholeRun?: true;
  /** True if the node could not be drained. The configuration may let the run continue without that node. */
  readonly stuck?: true;
  /** True if the cause is in itself no sign of damage, so that a timer's run may end instead of pausing. */
  readonly isObstacle?: true;
  /** The severity of the notification, which defaults to `error`. */
  readonly severity?: 'info' | 'warning';
}

/** This table lists every pause code. `proxroll explain` documents each of them. */
const traitsByPauseCode = {
  'check.blocked': { gate: true, isObstacle: true },
  'refresh.failed': { isObstacle: true },
  'fetch.failed': { isObstacle: true },
  'plan.moved': { gate: true, isObstacle: true },
  'maintenance.deadline': { isObstacle: true },
  'first-node.done': { severity: 'warning' },
  'drain.no-target': { stuck: true, isObstacle: true },
  'drain.refused': { stuck: true, isObstacle: true },
  'drain.deadline': { stuck: true, isObstacle: true },
  'guest.lost': {},
  'guest.unresponsive': {},
  'protect.failed': { isObstacle: true },
  'ceph.restart': {},
  'upgrade.failed': {},
  'upgrade.deadline': {},
  'upgrade.incomplete': {},
  'hook.failed': { gate: true, isObstacle: true },
  'guard.failed': { isObstacle: true },
  'trial.failed': { gate: true, isObstacle: true },
  'rollback.failed': {},
  'certificate.failed': {},
  'reboot.unsafe': { gate: true, isObstacle: true },
  'reboot.refused': { isObstacle: true },
  'reboot.deadline': {},
  'reboot.old-kernel': {},
  'node.drained': { severity: 'info' },
  'undrain.not-ready': {},
  'rejoin.deadline': {},
  'rejoin.kernel-error': {},
  'node.kernel-error': { gate: true },
  'canary.failed': {},
  'canary.not-tried': { isObstacle: true },
  'return.deadline': {},
  'return.failed': {},
  'clean-up.failed': {},
  'undo.failed': {},
  'balancer.failed': { isObstacle: true },
  'host.silent': { isObstacle: true },
  'foreign.unparsable': { isObstacle: true },
  'window.closed': { affectsWholeRun: true, severity: 'warning' },
  'run.deadline': { affectsWholeRun: true, severity: 'warning', isObstacle: true },
  'schedule.late': { affectsWholeRun: true, severity: 'warning', isObstacle: true },
  'cluster.held': { affectsWholeRun: true, severity: 'warning', isObstacle: true },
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
  readonly advice: RichText;
  /** The kernel errors that caused the pause. If the user resumes the run, these errors are treated as accepted. */
  readonly kernelErrors?: readonly string[];
  /**
   * The VMIDs of the stopped or unresponsive guests that caused the pause. If the user resumes the run, their state is treated as accepted.
   */
  readonly guestsDown?: readonly number[];
  /** The nodes whose lost storages caused the pause. If the user resumes the run, it does not wait for them again. */
  readonly unhealthyNodes?: readonly string[];
  /** The machines that the cause shows to be down or unhealthy, whether or not the run has changed them. */
  readonly suspects?: readonly string[];
  /** The problems behind the pause that the user may override with `proxroll resume --accept`. A plain `resume` does not override them. */
  readonly acceptable?: readonly AcceptableFinding[];
  /** Set if the advice is to wait for the next maintenance window, so that a view can give its present date. */
  readonly nextWindow?: NextWindow;
}

export interface NextWindow {
  /** How far away it was when the run paused, if that is the evidence. */
  readonly opensIn?: string;
  /** True if a window was open, but had too little time left. */
  readonly isAfterShortWindow?: true;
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
  readonly advice: RichText | ((retryCommand: RichText) => RichText);
  /** The advice without the closing instruction to resume. It is used when the advice of another pause follows. */
  readonly remedy?: RichText;
  /** The VMIDs of the guests that did not start on a patched node or migrate to it. Unlike `guestsDown`, a resume accepts nothing for them. */
  readonly failedGuests?: readonly number[];
  /** The node on which `failedGuests` have failed, if that is not the node whose turn it is. */
  readonly failedOn?: string;
  /** What a verification has found wrong, which `evidence` says as one text. */
  readonly symptoms?: readonly string[];
}

export function toPauseReason(
  { remedy: _remedy, failedGuests: _failedGuests, failedOn: _failedOn, symptoms: _symptoms, ...draft }: PauseReasonTemplate,
  retryCommand: RichText,
): PauseReason {
  return { ...draft, advice: isRichText(draft.advice) ? draft.advice : draft.advice(retryCommand) };
}

export class PauseError extends Error {
  override readonly name = 'PauseError';
  readonly reason: PauseReason;
  constructor(
    readonly code: PauseCode,
    readonly draft: PauseReasonTemplate,
    options?: { readonly cause?: unknown },
  ) {
    const reason = toPauseReason(draft, cmd`proxroll resume`);
    super(`${reason.headline}: ${reason.evidence}. Next: ${reason.advice}`, options);
    this.reason = reason;
  }
}
