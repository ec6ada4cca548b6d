/** What happened in a run. Journal, log, status, report, metrics and messages read nothing else. Optional fields are missing in older journals. */
import type { Finding } from './finding.ts';
import type { NamedGuest } from '../guests/guest.ts';
import type { FinalGuestState } from '../guests/final-guest-state.ts';
import type { GuestBaseline, HealthProblem } from './health.ts';
import type { TemporaryChange } from './temporary-change.ts';
import type { PauseCode, PauseReason } from './pause.ts';
import type { Plan } from '../plan/plan.ts';
import type { NodeBaseline, Step, StepId } from '../plan/step.ts';

export type RunEvent =
  | {
      readonly type: 'run.began';
      readonly run: string;
      readonly node: string;
      readonly bootId: string;
      readonly version: string;
      readonly cluster: string;
      /** The nodes a person asked for; empty means all. */
      readonly only: readonly string[];
      /** The stages a person asked for; all if missing. */
      readonly stages?: readonly string[];
      /** The digest of the plan a person approved; no other is carried out. */
      readonly approved?: string;
      /** Missing if an operator began the run, and in journals of 0.3.0 and earlier. */
      readonly trigger?: 'timer';
      /** Nothing is installed: `all` nodes reboot (`--reboot-only`), or those where a reboot is `due` (`upgrade: none`). */
      readonly rebootOnly?: 'all' | 'due';
      readonly findings?: readonly Finding[];
      /** Who started it, if known. */
      readonly by?: string;
      /** The settings that are not defaults, in words. */
      readonly settings?: readonly string[];
    }
  /**
   * A new process continues the run: after a pause, a crash or the reboot of the own node. `settings`: if they have changed since. `by`: who
   * resumed it after a pause, if known.
   */
  | {
      readonly type: 'run.resumed';
      readonly node: string;
      readonly bootId: string;
      readonly version: string;
      readonly settings?: readonly string[];
      readonly by?: string;
    }
  | {
      readonly type: 'steps.planned';
      readonly wave: Wave;
      readonly steps: readonly Step[];
      /** How the node was before its turn. */
      readonly before?: NodeBaseline;
      /** Why a reboot that is due is left out. */
      readonly left?: string;
      readonly failed?: FailedTurn;
    }
  /** `findings`: of the look that the plan was made on. */
  | { readonly type: 'plan.made'; readonly plan: Plan; readonly findings?: readonly Finding[] }
  /** Written before the step acts. `remembered` tells later whether it happened. */
  | { readonly type: 'step.started'; readonly step: StepId; readonly why: string; readonly remembered: StepMemo }
  | { readonly type: 'step.retried'; readonly step: StepId; readonly detail: string }
  | {
      readonly type: 'step.done';
      readonly step: StepId;
      readonly how: 'ran' | 'found-done';
      readonly tookMs: number;
      readonly detail?: string;
      readonly kernel?: string;
      readonly managed?: readonly HaManagedGuest[];
    }
  | { readonly type: 'loan.taken'; readonly loan: TemporaryChange }
  /** `gone`: the guest does not exist any more. */
  | { readonly type: 'loan.returned'; readonly loan: TemporaryChange; readonly detail?: string; readonly gone?: true }
  /** What answered in the guests before the turn of this node or machine restarted them. */
  | { readonly type: 'guests.probed'; readonly turn: string; readonly guests: readonly GuestBaseline[] }
  /** Written before the guest is moved, stopped or started. */
  | (NamedGuest & {
      readonly type: 'guest.leaving';
      readonly from: string;
      readonly to: string;
      readonly how: GuestOperation;
      /** Its maximum, if known. */
      readonly memoryBytes?: number;
      /** Whether it was paused before, if known. */
      readonly paused?: boolean;
    })
  | { readonly type: 'guest.arrived'; readonly vmid: number; readonly title: string; readonly on: string; readonly tookMs: number }
  | {
      readonly type: 'guest.stays';
      readonly vmid: number;
      readonly title: string;
      readonly on: string;
      readonly detail: string;
      /** Nothing shows that the command ever ran, so it may be tried again as if for the first time. */
      readonly begun?: false;
      /** It does not run, and only this run starts it again. */
      readonly down?: true;
      /** It was asked to shut down, still ran when the command gave up, and may shut down yet. */
      readonly mayStop?: true;
    }
  /** The turn of a machine is over. */
  | {
      readonly type: 'node.done';
      readonly node: string;
      /** Missing for a node. */
      readonly stage?: string;
      readonly packages: number;
      readonly rebooted: boolean;
      readonly left: readonly string[];
      /** The node could not be emptied, and the run continues without it. */
      readonly givenUp?: true;
      /** Another machine did not get through its turn. */
      readonly failed?: true;
      /** True if the node turned out to need nothing when its turn came. */
      readonly upToDate?: true;
    }
  | {
      readonly type: 'warned';
      readonly subject: string;
      readonly what: string;
      readonly next: string;
      /** Why a guest is left where it is. */
      readonly stays?: string;
      /** An earlier warning whose reason is over. */
      readonly takesBack?: string;
    }
  /** `by`: who asked for it, if known. `votes`: missing where there is no cluster, or they are not known. */
  | (PauseReason & {
      readonly type: 'run.paused';
      readonly step?: StepId;
      readonly code: PauseCode;
      readonly by?: string;
      readonly votes?: QuorumVotes;
    })
  /** `after`: where guests are at the end. `unhealthy`: what the last health check found, if anything. */
  | {
      readonly type: 'run.finished';
      readonly patched: readonly string[];
      readonly left: readonly string[];
      readonly after?: FinalGuestState;
      readonly unhealthy?: readonly HealthProblem[];
    }
  /** `refused`: nobody cancelled the run, but the admission gate refused its plan for this reason. */
  | { readonly type: 'run.abandoned'; readonly outstanding: readonly string[]; readonly by?: string; readonly refused?: string };

/** Of the cluster: present now, needed for quorum, and left if the node with the most votes fails as well. */
export interface QuorumVotes {
  readonly present: number;
  readonly needed: number;
  readonly afterOneMore: number;
}

/** What an event says, without its type. */
export type EventPayload<T extends RunEvent['type']> = Omit<Extract<RunEvent, { type: T }>, 'type'>;

/** Why the changes to a machine are undone, and what is reported afterwards. */
export interface FailedTurn {
  readonly why: string;
  readonly undone: string;
}

/** Where a guest is that the HA manager moves for a node: there are no `guest.leaving` and `guest.arrived` for it. */
export interface HaManagedGuest extends NamedGuest {
  readonly on: string;
}

/**
 * - `before:NODE`: up to the upgrade. `after:NODE`: planned on what the upgrade left to do. `again:NODE`: what a pause before its reboot has undone.
 * - `turn:MACHINE`: the whole turn of a machine that is not a node. `undo:MACHINE`: undoes it after a failure.
 */
export type Wave = RunWideWave | `before:${string}` | `after:${string}` | `again:${string}` | `turn:${string}` | `undo:${string}`;

/** `refresh-machines`: package lists of machines that are not nodes. `put-back`: temporary changes undone at a pause or at the end of a run. */
export type RunWideWave = 'refresh' | 'refresh-machines' | 'balancer-off' | 'fetch' | 'balancer-on' | 'put-back';

/**
 * What is done to a guest. `disk-migration` is live too, with local disks copied along or followed to their replica. `halt` shuts it down in order to
 * start it elsewhere: `offline-migration` and `start` come next. `shutdown`, `halt` and `start` happen on the node it is on.
 */
export type GuestOperation =
  | 'live-migration'
  | 'disk-migration'
  | 'restart-migration'
  | 'halt'
  | 'offline-migration'
  | 'shutdown'
  | 'start';

export type StepMemo = Readonly<Record<string, string | number | boolean | readonly string[]>>;

export interface JournalEntry {
  readonly v: 1;
  readonly seq: number;
  readonly at: number;
  readonly event: RunEvent;
}

// What journals of 0.1.0 say only in sentences, and later ones in fields.

/** @returns the kernel that a node came back with */
export function getBootedKernel({ step, kernel, detail = '' }: Extract<RunEvent, { type: 'step.done' }>): string | undefined {
  return kernel ?? (step.endsWith('/reboot') ? /^kernel ([^\s,;]+)/.exec(detail)?.[1] : undefined);
}

/** @returns why a guest is left where it is */
export function getGuestStayReason({ stays, what }: Extract<RunEvent, { type: 'warned' }>): string | undefined {
  return stays ?? /^stays (?:(?:stopped )?on|away from) \S+: (.*)/.exec(what)?.[1];
}

export function wasNodeGivenUp({ givenUp, left }: Extract<RunEvent, { type: 'node.done' }>): boolean {
  return givenUp ?? left.some((why) => why.startsWith('given up: '));
}
