/**
 * The events of a run. The journal, log, status, report, metrics and notifications are all derived from them. Optional fields may be
 * missing in older journals.
 */
import type { Finding } from './finding.ts';
import type { NamedGuest } from '../guests/guest.ts';
import type { PostRunGuestCheck } from '../guests/final-guest-state.ts';
import type { GuestHealthBaseline, HealthProblem } from './health.ts';
import type { TemporaryChange } from './temporary-change.ts';
import type { PauseCode, PauseReason } from './pause.ts';
import { isUpToDate, type Plan } from '../plan/plan.ts';
import type { NodeHealthBaseline, Step, StepId } from '../plan/step.ts';

export type RunEvent =
  | {
      readonly type: 'run.began';
      readonly run: string;
      readonly node: string;
      readonly bootId: string;
      readonly version: string;
      readonly cluster: string;
      /** The nodes selected with `--node`. An empty list means all nodes. */
      readonly only: readonly string[];
      /** The stages selected with `--stage`. All stages run if it is missing. */
      readonly stages?: readonly string[];
      /** The digest of the approved plan. The run executes no other plan. */
      readonly approved?: string;
      /** Missing if an operator started the run, and in journals of 0.3.0 and earlier. */
      readonly trigger?: 'timer';
      /**
       * If set, nothing is installed. Either `all` nodes reboot (`--reboot-only`), or only those where a reboot is `due` (`upgrade: none`).
       */
      readonly rebootOnly?: 'all' | 'due';
      readonly findings?: readonly Finding[];
      /** The user who started the run, if known. */
      readonly by?: string;
      /** The settings that differ from their defaults, formatted for display. */
      readonly settings?: readonly string[];
    }
  /**
   * A new process continues the run after a pause, a crash or the reboot of the local node. `settings` is present only if they have
   * changed, and `by` is the user who resumed a paused run.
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
      readonly wave: StepGroupId;
      readonly steps: readonly Step[];
      /** The state of the node before its turn. */
      readonly before?: NodeHealthBaseline;
      /** The reason why a due reboot is skipped. */
      readonly left?: string;
      readonly failed?: FailedMachinePatch;
    }
  /** `findings` are the check results for the cluster state that the plan was made from. */
  | { readonly type: 'plan.made'; readonly plan: Plan; readonly findings?: readonly Finding[] }
  /**
   * Written before the step changes anything. After a crash, the next process uses the data in `remembered` to find out whether the
   * step took effect.
   */
  | { readonly type: 'step.started'; readonly step: StepId; readonly why: string; readonly remembered: StepRecoveryData }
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
  /** A temporary change was reverted. `gone` means that the guest no longer exists. */
  | { readonly type: 'loan.returned'; readonly loan: TemporaryChange; readonly detail?: string; readonly gone?: true }
  /**
   * Records which health probes each guest passed before being restarted. `turn` names the node or machine whose patching restarts the
   * guests.
   */
  | { readonly type: 'guests.probed'; readonly turn: string; readonly guests: readonly GuestHealthBaseline[] }
  /** Written before a guest is migrated, stopped or started. */
  | (NamedGuest & {
      readonly type: 'guest.leaving';
      readonly from: string;
      readonly to: string;
      readonly how: GuestOperation;
      /** The guest's configured memory, if known. */
      readonly memoryBytes?: number;
      /** Whether the guest was paused before the operation, if known. */
      readonly paused?: boolean;
    })
  | { readonly type: 'guest.arrived'; readonly vmid: number; readonly title: string; readonly on: string; readonly tookMs: number }
  | {
      readonly type: 'guest.stays';
      readonly vmid: number;
      readonly title: string;
      readonly on: string;
      readonly detail: string;
      /** There is no sign that the command ever ran, so a retry does not count as a second attempt. */
      readonly begun?: false;
      /** The guest is stopped, and nothing except this run will start it again. */
      readonly down?: true;
      /** The guest was still running when the shutdown command timed out, and may still shut down later. */
      readonly mayStop?: true;
    }
  /** The run has finished working on a node or other machine, successfully or not. */
  | {
      readonly type: 'node.done';
      readonly node: string;
      /** Missing if the machine is a cluster node. */
      readonly stage?: string;
      readonly packages: number;
      readonly rebooted: boolean;
      readonly left: readonly string[];
      /** The node could not be drained, so the run continued without it. */
      readonly givenUp?: true;
      /** True if patching failed. It is only set for machines that are not cluster nodes. */
      readonly failed?: true;
      /** True if the node turned out to need nothing when its turn came. */
      readonly upToDate?: true;
    }
  | {
      readonly type: 'warned';
      readonly subject: string;
      readonly what: string;
      readonly next: string;
      /** The reason why a guest stays on its current node. */
      readonly stays?: string;
      /** The text of an earlier warning that no longer applies. */
      readonly takesBack?: string;
    }
  /** `by` is the user who requested the pause. `votes` is missing on a standalone node or if quorum could not be read. */
  | (PauseReason & {
      readonly type: 'run.paused';
      readonly step?: StepId;
      readonly code: PauseCode;
      readonly by?: string;
      readonly votes?: QuorumVotes;
    })
  /** `after` describes where the guests ended up, and `unhealthy` lists what the final health check found. */
  | {
      readonly type: 'run.finished';
      readonly patched: readonly string[];
      readonly left: readonly string[];
      readonly after?: PostRunGuestCheck;
      readonly unhealthy?: readonly HealthProblem[];
    }
  /** The run was ended early. If `refused` is set, no user cancelled it: its plan was not allowed to run, and `refused` says why. */
  | { readonly type: 'run.abandoned'; readonly outstanding: readonly string[]; readonly by?: string; readonly refused?: string };

/** The cluster's votes: those present now, those needed for quorum, and those left if the node with the most votes also fails. */
export interface QuorumVotes {
  readonly present: number;
  readonly needed: number;
  readonly afterOneMore: number;
}

/** The fields of an event other than `type`. */
export type EventPayload<T extends RunEvent['type']> = Omit<Extract<RunEvent, { type: T }>, 'type'>;

/** Holds the reason why a machine's changes are being undone, and the message to report afterwards. */
export interface FailedMachinePatch {
  readonly why: string;
  readonly undone: string;
}

/** The location of a guest that the HA manager moves. Such a guest has no `guest.leaving` or `guest.arrived` events. */
export interface HaManagedGuest extends NamedGuest {
  readonly on: string;
}

/**
 * A wave is a group of steps that are planned together.
 *
 * - `before:NODE`: the node's steps up to and including the upgrade.
 * - `after:NODE`: the remaining steps, planned once the result of the upgrade is known.
 * - `again:NODE`: steps that are repeated because a pause before the reboot reverted them.
 * - `turn:MACHINE`: the whole turn of a machine that is not a node.
 * - `undo:MACHINE`: the steps that undo a failed turn.
 */
export type StepGroupId =
  | RunWideStepGroupId
  | `before:${string}`
  | `after:${string}`
  | `again:${string}`
  | `turn:${string}`
  | `undo:${string}`;

/**
 * `refresh-machines` updates the package lists of machines that are not nodes. `put-back` reverts temporary changes when a run pauses or
 * ends.
 */
export type RunWideStepGroupId = 'refresh' | 'refresh-machines' | 'balancer-off' | 'fetch' | 'balancer-on' | 'put-back';

/**
 * An operation on a guest. `disk-migration` is a live migration that also copies local disks or switches to their replica. `halt` shuts a
 * guest down so that `offline-migration` and `start` can follow. `shutdown`, `halt` and `start` run on the guest's current node.
 */
export type GuestOperation =
  | 'live-migration'
  | 'disk-migration'
  | 'restart-migration'
  | 'halt'
  | 'offline-migration'
  | 'shutdown'
  | 'start';

export type StepRecoveryData = Readonly<Record<string, string | number | boolean | readonly string[]>>;

export interface JournalEntry {
  readonly v: 1;
  readonly seq: number;
  readonly at: number;
  readonly event: RunEvent;
}

// Journals written by 0.1.0 lack some event fields, so the functions below fall back to parsing the event's message text.

/** Returns the kernel that a node was running after its reboot. */
export function getBootedKernel({ step, kernel, detail = '' }: Extract<RunEvent, { type: 'step.done' }>): string | undefined {
  return kernel ?? (step.endsWith('/reboot') ? /^kernel ([^\s,;]+)/.exec(detail)?.[1] : undefined);
}

/** Returns the reason why a guest stays on its current node. */
export function getGuestStayReason({ stays, what }: Extract<RunEvent, { type: 'warned' }>): string | undefined {
  return stays ?? /^stays (?:(?:stopped )?on|away from) \S+: (.*)/.exec(what)?.[1];
}

export function wasNodeSkippedAfterFailedDrain({ givenUp, left }: Extract<RunEvent, { type: 'node.done' }>): boolean {
  return givenUp ?? left.some((why) => why.startsWith('given up: '));
}

/** Lists what a finished turn left undone. A node that was skipped because it is up to date has nothing left. */
export function listRemainingWork({ upToDate, left }: Pick<EventPayload<'node.done'>, 'upToDate' | 'left'>): readonly string[] {
  return upToDate === true ? [] : left.filter((why) => !isUpToDate({ why }));
}
