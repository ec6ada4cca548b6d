/** Defines what a decision about guests can ask for. `migration/perform.ts` carries it out. */
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { formatGuestTitle, getGuestUid, type GuestFacts } from '../../../model/guests/guest.ts';
import type { GuestOperation, RunEvent, RunEventPayload } from '../../../model/run/event.ts';
import { PauseError, toPauseReason, type PauseReasonTemplate } from '../../../model/run/pause.ts';
import type { TemporaryGuestChange } from '../../../model/run/temporary-change.ts';
import type { SystemdJobState } from '../../debian/systemd-job.ts';
import {
  getAttempts,
  isLost,
  type DrainInterruption,
  type GuestAttempts,
  type GuestRef,
  type NamedGuest,
  type Situation,
  type StepMemory,
} from './situation.ts';
import { joinText, listDistinctTexts, type RichText } from '../../../model/text/rich-text.ts';

export type GuestAction =
  /** Revises the plan if the drain would interrupt a guest that it does not name. This pauses a run that is bound to its plan. */
  | { readonly kind: 'admit-guests'; readonly cluster: ClusterState }
  /** Creates the guest's silences and runs its "before" hooks. If a hook has run, the whole observation is discarded. */
  | { readonly kind: 'begin-disruption'; readonly guest: GuestFacts; readonly turn?: string }
  /** Leaves the decision open. It is made again once the operator's request and the alerts have been read again. */
  | { readonly kind: 'decide-again' }
  /** Journals an operation and starts its systemd unit. */
  | { readonly kind: 'start-operation'; readonly guest: GuestFacts; readonly how: GuestOperation; readonly to: string }
  | { readonly kind: 'cancel-operation'; readonly move: GuestMove; readonly why: string }
  /** Starts a systemd unit whose result the step itself waits for. */
  | { readonly kind: 'start-job'; readonly guest: GuestRef; readonly unit: string; readonly command: 'shutdown' | 'start' | 'restart' }
  | { readonly kind: 'remove-job'; readonly node: string; readonly unit: string; readonly result: 'succeeded' | 'failed' }
  | { readonly kind: 'unlock'; readonly guest: GuestRef }
  | { readonly kind: 'request-ha-move'; readonly guest: GuestRef; readonly to: string }
  | { readonly kind: 'request-ha-state'; readonly guest: GuestRef; readonly state: string }
  | { readonly kind: 'repeat-maintenance-request' | 'withdraw-maintenance-request'; readonly node: string }
  /** Withdraws the request for HA maintenance if that is still in time. A failure is only logged, so that the run can pause or end. */
  | { readonly kind: 'call-off-maintenance'; readonly node: string; readonly interruption: DrainInterruption }
  | { readonly kind: 'journal'; readonly event: RunEvent }
  | { readonly kind: 'save-log'; readonly move: GuestMove; readonly log: string }
  /** Reads the whole cluster state again. */
  | { readonly kind: 'refresh-cluster' }
  /** Asks Proxmox VE ahead of time whether the first guests of the node can migrate. */
  | { readonly kind: 'prefetch-drain'; readonly node: string }
  | { readonly kind: 'remember'; readonly update: Partial<Omit<StepMemory, 'guests'>> }
  | { readonly kind: 'remember-guest'; readonly vmid: number; readonly update: Partial<GuestAttempts> }
  | { readonly kind: 'mark-decided'; readonly key: string };

/** How a round ends. */
export type RoundOutcome =
  | { readonly kind: 'reached'; readonly result: Extract<StepProbeResult, { yes: true }> }
  | WaitingOutcome
  /** Nothing has changed since the last round. */
  | { readonly kind: 'unchanged' }
  /** The step's request has not taken effect, and the executor may repeat it. */
  | { readonly kind: 'request-again'; readonly waitingFor: string; readonly afterMs?: number; readonly isUndisturbed?: true }
  /** A job of a restart, a rollback or a consumer's shutdown has failed. The step decides what that means for its machine. */
  | { readonly kind: 'job-failed'; readonly command: 'shutdown' | 'start'; readonly guest: NamedGuest; readonly job: FailedJob }
  /** A pause, a cancellation, or a transient error after which the round is repeated. */
  | { readonly kind: 'error'; readonly error: Error };

export type FailedJob = Extract<SystemdJobState, { kind: 'failed' }>;

export interface WaitingOutcome {
  readonly kind: 'waiting';
  /** This is shown to the user. */
  readonly waitingFor: string;
  /** Polling speeds up whenever this changes. */
  readonly progress?: readonly unknown[];
  /** Set if the round has listed all guests. It decides when they are listed again. */
  readonly queue?: GuestQueue;
  /** Set once the HA manager has settled, so that verifying the step needs no query. */
  readonly result?: Extract<StepProbeResult, { yes: true }>;
  /** True if the guest has not gone down, so that it is no worse off if the step times out. */
  readonly isUndisturbed?: true;
  /** True if the node that is being drained is listed as offline and was not asked, so that it may still be silent. */
  readonly mayNodeBeSilent?: boolean;
}

interface GuestQueue {
  readonly guests: readonly GuestFacts[];
  /** True if a guest has no operation in progress and may need one, or may start by itself. */
  readonly hasIdleGuests: boolean;
  readonly hasFreeSlot: boolean;
  /** The guests that will probably migrate next. */
  readonly upcoming?: readonly GuestFacts[];
}

/** The actions are performed in order. Without an outcome, the round continues with another decision. */
export interface GuestDecision {
  readonly actions: readonly GuestAction[];
  readonly outcome?: RoundOutcome;
}

export function end(outcome: RoundOutcome, ...actions: readonly GuestAction[]): GuestDecision {
  return { actions, outcome };
}

/** Returns `undefined` if there is nothing to do, so that the next rule applies. */
export function act(actions: readonly GuestAction[]): GuestDecision | undefined {
  return actions.length === 0 ? undefined : { actions };
}

/** Decides something only once for each observation, because its actions make the facts behind it stale. */
export function once(situation: Situation, key: string, decide: () => readonly GuestAction[]): GuestDecision | undefined {
  if (situation.decided.has(key)) return undefined;
  const actions = decide();
  return { actions: actions.some(({ kind }) => kind === 'decide-again') ? actions : [{ kind: 'mark-decided', key }, ...actions] };
}

/** Returns the first decision that one of the items needs. */
export function decideFirst<T>(items: readonly T[], decide: (item: T) => GuestDecision | undefined): GuestDecision | undefined {
  for (const item of items) {
    const decision = decide(item);
    if (decision !== undefined) return decision;
  }
  return undefined;
}

export function startOperation(guest: GuestFacts, how: GuestOperation, to = guest.node): GuestAction {
  return { kind: 'start-operation', guest, how, to };
}

export function recordChange(change: TemporaryGuestChange): GuestAction {
  return { kind: 'journal', event: { type: 'change.made', change } };
}

export function closeChange(
  change: TemporaryGuestChange,
  details: Pick<RunEventPayload<'change.reverted'>, 'detail' | 'gone' | 'keptRunning' | 'staysOn'>,
): GuestAction {
  return { kind: 'journal', event: { type: 'change.reverted', change, ...details } };
}

export function warn(
  subject: string,
  headline: string,
  advice: RichText,
  flags: { readonly isDelay?: true; readonly isPredicate?: true } = {},
): GuestAction {
  return { kind: 'journal', event: { type: 'warned', subject, headline, advice, ...flags } };
}

/** Returns the fields that all kinds of guest changes have. */
export function identifyGuest(
  guest: Pick<GuestFacts, 'vmid' | 'kind' | 'name' | 'config'> | Pick<NamedGuest, 'vmid' | 'kind' | 'title'>,
  home: string,
): Pick<TemporaryGuestChange, 'vmid' | 'guest' | 'title' | 'home' | 'uid'> {
  const uid = 'config' in guest ? getGuestUid(guest) : undefined;
  return {
    vmid: guest.vmid,
    guest: guest.kind,
    title: 'title' in guest ? guest.title : formatGuestTitle(guest),
    home,
    ...omitUndefined({ uid }),
  };
}

export function rememberGuest(vmid: number, update: Partial<GuestAttempts>): GuestAction {
  return { kind: 'remember-guest', vmid, update };
}

export function skipGuest(vmid: number, why: string): GuestAction {
  return rememberGuest(vmid, { outcome: { kind: 'skipped', why } });
}

export function markBlocked(situation: Situation, vmid: number): readonly GuestAction[] {
  return getAttempts(situation, vmid).blockedSinceMs === undefined ? [rememberGuest(vmid, { blockedSinceMs: situation.nowMs })] : [];
}

/** Makes the run pause once the operations in progress have ended. The user is told all reasons at once, instead of one at each resume. */
export function requestPause({ memory }: Situation, pause: PauseError): GuestAction {
  return { kind: 'remember', update: { pause: memory.pause === undefined ? pause : mergePauses(memory.pause, pause) } };
}

/** Stops waiting for a guest that is down and cannot be started, and makes the run pause. */
export function reportLostGuest(situation: Situation, vmid: number, reason: PauseReasonTemplate): readonly GuestAction[] {
  if (isLost(situation, vmid)) return [];
  return [rememberGuest(vmid, { outcome: { kind: 'lost' } }), requestPause(situation, new PauseError('guest.lost', reason))];
}

function mergePauses(first: PauseError, second: PauseError): PauseError {
  const joined = (...texts: readonly RichText[]): RichText => joinText(listDistinctTexts(texts), '; ');
  const getRemedy = ({ draft, reason }: PauseError): RichText => draft.remedy ?? reason.advice;
  // A pause blames the updates of one node only.
  const failedOn = [first, second].find(({ draft }) => draft.failedGuests !== undefined)?.draft.failedOn;
  const failedGuests = [first, second].flatMap(({ draft }) => (draft.failedOn === failedOn ? (draft.failedGuests ?? []) : []));
  return new PauseError(first.code, {
    ...first.reason,
    ...(failedGuests.length === 0 ? {} : { failedGuests, ...omitUndefined({ failedOn }) }),
    headline: String(joined(first.reason.headline, second.reason.headline)),
    evidence: String(joined(first.reason.evidence, second.reason.evidence)),
    advice: (retry) => joined(getRemedy(first), toPauseReason(second.draft, retry).advice),
    remedy: joined(getRemedy(first), getRemedy(second)),
  });
}
