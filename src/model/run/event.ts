/**
 * The events of a run. The journal, log, status, report, metrics and notifications are all derived from them. Optional fields may be
 * missing in a stored journal.
 */
import type { ApplicationOutcome } from '../applications/application-record.ts';
import type { AcceptedFinding } from './acceptance.ts';
import type { ApprovalRecord } from './audit.ts';
import type { PreRebootSummary } from '../cluster/node-summary.ts';
import type { Finding } from './finding.ts';
import type { GuestIdentity } from '../guests/guest.ts';
import type { PostRunGuestCheck } from '../guests/final-guest-state.ts';
import type { GuestHealthBaseline, ServedResources, HealthProblem, UnrecoveredGuest } from '../health/health.ts';
import type { TemporaryChange } from './temporary-change.ts';
import type { PauseCode, PauseReason, Postponement } from './pause.ts';
import type { Plan } from '../plan/plan.ts';
import type { NodeHealthBaseline, Step, StepId } from '../plan/step.ts';
import type { MachineCveResult } from '../cves/run-results.ts';
import type { ClockStamp } from '../time/clock-changes.ts';
import type { HookCall, HookCompletion } from '../hooks/hook.ts';
import type { RollbackHandover } from './handover.ts';
import type { Rollback } from './rollback.ts';
import type { PackageChange, PackageSet } from '../packages/package-set.ts';
import type { RunSchedule } from '../schedules/run-schedule.ts';
import type { RunTargets } from '../plan/targets.ts';
import type { CompletedListRefresh } from './list-refresh.ts';
import type { CopyCheck } from '../records/guest-copy.ts';
import type { NodeLimit } from './node-limit.ts';
import { listCauses, type Cause, type TurnNotes } from './cause.ts';
import type { RichText } from '../text/rich-text.ts';
import type { GuestRollback } from './guest-rollback.ts';
import type { UpdateCommandResult } from './update-command-result.ts';
import type { WorkloadId } from '../health/workload.ts';
import type { GuestIdentities } from '../guests/guest-identities.ts';

export type RunEvent =
  | {
      readonly type: 'run.began';
      /**
       * Orders the run after earlier runs and plans whose time is later than its own. It is missing if there are none. It must be stored
       * right after `type`, because only the start of the line is read for it.
       */
      readonly counter?: number;
      readonly run: string;
      readonly node: string;
      readonly bootId: string;
      readonly version: string;
      readonly cluster: string;
      /** The nodes selected with `--node`. An empty list means all nodes. */
      readonly only: readonly string[];
      /** The stages selected with `--stage`. All stages run if it is missing. */
      readonly stages?: readonly string[];
      /** If this is set, the run is limited to these targets. `only` then lists the nodes among them. */
      readonly targets?: RunTargets;
      /** The named schedule whose settings the run uses, whether the timer or `--schedule` started it. */
      readonly schedule?: RunSchedule;
      /** If this is set, the run is a retry by the timer, and leaves out these machines. */
      readonly completedMachines?: readonly string[];
      /** The digest of the plan that was approved or confirmed. The run pauses instead of doing more than that plan. */
      readonly approved?: string;
      /**
       * Set if the systemd timer started the run. It is missing if a user started the run.
       */
      readonly trigger?: 'timer';
      /** The schedule's time for which the timer has started the run. */
      readonly dueAtMs?: number;
      /** Set if the user in `by` allowed this run to work outside the maintenance windows (`--now`). */
      readonly ignoreWindows?: true;
      /**
       * If this is set, the run only reboots nodes and installs nothing. `all` reboots every node (`--reboot-only`), and `due` reboots only
       * the nodes that need it (`upgrade: none`).
       */
      readonly rebootOnly?: 'all' | 'due';
      /** The settings that options have overridden for this run (`--no-reboot`, `--pause-after-first-node`). */
      readonly overrides?: { readonly reboot?: 'never'; readonly after_first_node?: 'wait' };
      /** If this is set, the run only drains this node for manual maintenance (`proxroll drain`). */
      readonly manualNode?: string;
      /** If this is set, the run only takes an update back on one node (`proxroll rollback`). */
      readonly rollback?: Rollback;
      /** If this is set, the run only returns one guest to its snapshot. */
      readonly guestRollback?: GuestRollback;
      /** The plan of a rollback that was admitted before it took over from another run. */
      readonly plan?: Plan;
      readonly findings?: readonly Finding[];
      /** The findings that were accepted for this run (`--accept`). */
      readonly accepted?: readonly AcceptedFinding[];
      /** The user who started the run, if known. */
      readonly by?: string;
      /** The reason that this user gave (`--reason`). */
      readonly reason?: string;
      /** Set if the run was started with `systemctl start`, which does not reveal its user. */
      readonly isDirectStart?: true;
      /** The package lists that were refreshed for this run before it began. It is missing if there are none. */
      readonly refreshed?: readonly CompletedListRefresh[];
      /** The settings that differ from their defaults, formatted for display. */
      readonly settings?: readonly string[];
      /** The VMIDs and names in the configuration's entries that may protect a guest. It is missing if there are none. */
      readonly protectedGuests?: readonly string[];
      /** Set on reading a journal that lacks facts which the steps need. Its run can be cancelled, but not resumed. */
      readonly isCancelOnly?: true;
      /** The runs that were paused when this one began. */
      readonly pausedRuns?: readonly string[];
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
      /**
       * All check findings that the administrator has overridden with `--accept` in this run so far. The list is present only if this event
       * adds a finding.
       */
      readonly accepted?: readonly AcceptedFinding[];
      /** Set if the user in `by` allowed the rest of the run to work outside the maintenance windows (`--now`). */
      readonly ignoreWindows?: true;
      readonly resumedByTimer?: true;
      /** Set if the run continues in place of a later start of its schedule, and holds the time of that start. */
      readonly dueAtMs?: number;
      /** The machines that other runs have patched during the pause. It is empty if only their package lists have changed. */
      readonly patchedMeanwhile?: readonly string[];
      /** Set if the run's schedule fell due again during the pause. The nodes keep their planned packages, so that start is not served. */
      readonly hasMissedStart?: true;
      /** If this is set, the run does no further work of its own. It is ended, and this rollback then begins. */
      readonly handover?: RollbackHandover;
    }
  | {
      readonly type: 'steps.planned';
      readonly wave: StepGroupId;
      readonly steps: readonly Step[];
      /** The node's health before it was patched. */
      readonly before?: NodeHealthBaseline;
      /** The reason why the node is not rebooted although it needs a reboot. */
      readonly left?: string;
      /** The parts of `left`. */
      readonly causes?: readonly Cause[];
      /** True if the node is not rebooted and its Ceph daemons still run the binaries from before an upgrade. */
      readonly hasOutdatedCeph?: true;
      /** True if a single server's reboot is left out, because its guests may not be shut down. */
      readonly lacksShutdownPolicy?: true;
      readonly failed?: MachinePatchFailure;
    }
  /** `findings` are the check results for the cluster state that the plan was made from. `approval` is present if the run uses one. */
  | { readonly type: 'plan.made'; readonly plan: Plan; readonly findings?: readonly Finding[]; readonly approval?: ApprovalRecord }
  /** The run has planned again, and `plan` replaces its plan. `added` describes what it does beyond that plan, apart from other packages. */
  | { readonly type: 'plan.revised'; readonly plan: Plan; readonly added: readonly string[] }
  /**
   * This event is written before the step changes anything. After a crash, the next process uses the data in `remembered` to find out
   * whether the step took effect. With `isPreparing`, the step begins with checks of its own, and `step.acting` follows if they pass.
   */
  | {
      readonly type: 'step.started';
      readonly step: StepId;
      readonly why: string;
      readonly remembered: StepCrashRecoveryData;
      readonly isPreparing?: true;
    }
  /** The step's last checks have passed. This event is written right before the step makes its change. */
  | { readonly type: 'step.acting'; readonly step: StepId }
  /** The node's reboot is announced ahead of its last checks, because the `stopping` guests may be needed to deliver the message. */
  | {
      readonly type: 'reboot.announced';
      readonly node: string;
      readonly condition: PreRebootSummary;
      readonly stopping: readonly { readonly vmid: number; readonly title: string }[];
    }
  /** The run is about to start what ran in a machine before its restart, and does not start at boot. */
  | { readonly type: 'application.ended'; readonly subject: string; readonly outcome: ApplicationOutcome }
  | { readonly type: 'workloads.starting'; readonly subject: string; readonly workloads: readonly WorkloadId[] }
  /** The run has looked up one of a guest's snapshots or backups, or is about to delete it. */
  | { readonly type: 'copy.checked'; readonly subject: string; readonly copy: CopyCheck }
  /** The run gives up on an unfinished step, and has found out how far the step got. */
  | ({ readonly type: 'step.abandoned'; readonly step: StepId } & PartialStepResult)
  /** The upgrade that is about to start on this machine installs these packages too, or these versions instead of the planned ones. */
  | {
      readonly type: 'packages.added';
      readonly machine: string;
      readonly changes: readonly PackageChange[];
      /** True if an interrupted attempt has installed them, so that the next one no longer lists them. */
      readonly wereInstalled?: true;
    }
  | { readonly type: 'step.retried'; readonly step: StepId; readonly detail: string }
  | {
      readonly type: 'step.done';
      readonly step: StepId;
      readonly how: 'ran' | 'found-done';
      readonly tookMs: number;
      readonly detail?: string;
      readonly kernel?: string;
      readonly managed?: readonly HaManagedGuest[];
      /** What an upgrade has installed, if a rejection has made it differ from the planned set. */
      readonly installed?: PackageSet;
      /** How long a verification went on watching a machine that was already back in service. */
      readonly watchedMs?: number;
      readonly commandResult?: UpdateCommandResult;
    }
  | { readonly type: 'change.made'; readonly change: TemporaryChange }
  /**
   * A temporary change was reverted. `gone` means that the affected guest no longer exists. `rebootCalledOff` means that the change was
   * made in preparation for a reboot, but the node turned out not to have rebooted.
   */
  | {
      readonly type: 'change.reverted';
      readonly change: TemporaryChange;
      readonly detail?: string;
      readonly gone?: true;
      readonly rebootCalledOff?: true;
      /** Set if the guest's restart has failed without stopping it. */
      readonly keptRunning?: true;
      /** Set if the timer of a reboot alert was already gone, so its node may have sent the alert. */
      readonly mayHaveAlerted?: true;
      /** Set if the move of a guest became permanent instead of being reverted, because this node runs a newer release. */
      readonly staysOn?: string;
    }
  /**
   * Records which health checks each guest passed before it was restarted. `turn` is the name of the node or other machine that is being
   * patched, which is what causes the restart.
   */
  | {
      readonly type: 'guests.probed';
      readonly turn: string;
      readonly guests: readonly GuestHealthBaseline[];
      /** What the node of this turn serves itself. */
      readonly served?: ServedResources;
    }
  /** Written before a hook's command starts. */
  | (HookCall & { readonly type: 'hook.started' })
  /** `number` identifies the command by its position among the run's `hook.started` events, starting at 1. */
  | (HookCompletion & { readonly type: 'hook.ended'; readonly number: number })
  /** Written before a guest is migrated, stopped or started. */
  | (GuestIdentity & {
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
      /** Set to false if there is no sign that the command ever ran. A retry then does not count as a second attempt. */
      readonly begun?: false;
      /** True if the guest is stopped and will stay stopped unless this run starts it again. */
      readonly down?: true;
      /** The guest was still running when the shutdown command timed out, and may still shut down later. */
      readonly mayStop?: true;
      /** The migration failed after it had stopped the container, and has started it again where it was. */
      readonly restarted?: true;
      /** True if the node on which the guest was to run may have caused the failure. */
      readonly isTargetSuspect?: true;
    }
  /**
   * The HA manager has moved a guest during the HA maintenance of the node `turn`. It is written when the run sees the guest on its new node.
   * `restarted` is set for a running container, which cannot move live.
   */
  | (GuestIdentity & {
      readonly type: 'ha.moved';
      readonly turn: string;
      readonly from: string;
      readonly to: string;
      readonly restarted?: true;
    })
  /** An HA container was not seen on another node, but has gone down during the HA maintenance of its node `on`. */
  | (GuestIdentity & { readonly type: 'ha.interrupted'; readonly on: string })
  /** The run has finished working on a node or other machine, successfully or not. */
  | {
      readonly type: 'node.done';
      readonly machine: string;
      /** Missing if the machine is a cluster node. */
      readonly stage?: string;
      readonly packages: number;
      readonly rebooted: boolean;
      readonly left: readonly RichText[];
      /** The lines of `left` as data. Use `listCauses` to read them. */
      readonly causes?: readonly Cause[];
      /** True if the machine's `update` command exited with code 0. The exit code does not show whether the command changed anything. */
      readonly ranUpdateCommand?: true;
      /** True if the node could not be drained, so the run skipped it and continued. */
      readonly givenUp?: true;
      /** True if patching failed. A node has it only if it got a rejected version. */
      readonly failed?: true;
      /** True if a failed step has cut the turn short, so that the machine is not patched, whatever it has installed. */
      readonly isCutShort?: true;
      /** The damage that the guest also has without its update, as a rollback has shown. */
      readonly unrelatedDamage?: readonly string[];
      /** Whether the update is blamed for any damage. It is set if a rollback, now or earlier, has not made the guest work. */
      readonly isUpdateBlamed?: boolean;
      /** The storage, as `NODE/STORAGE`, that was full or unhealthy when the guest failed. The failure says nothing about its update. */
      readonly faultyPool?: string;
      /** True if the guest's storage had no room for its snapshot. */
      readonly lackedSnapshotSpace?: true;
      /** True if the machine was left unchanged for lack of a backup or of room, or at the failure limit. Its own update has not failed. */
      readonly isSkippedForFault?: true;
      /** True if the node turned out to be up to date when the run reached it. */
      readonly upToDate?: true;
      /**
       * True if the node's Ceph daemons still run outdated binaries. They are restarted after the last node has been patched, and the
       * `ceph.done` event records the result.
       */
      readonly hasOutdatedCeph?: true;
      /** True if updates appeared while the node waited between its upgrade and its reboot. */
      readonly hasNewerUpdates?: true;
      /** The IDs of the replication jobs that failed during the node's reboot. */
      readonly failedReplicationJobs?: readonly string[];
      /** The guests that the run has stopped waiting for, because no other node's turn remained. */
      readonly unrecoveredGuests?: readonly UnrecoveredGuest[];
    }
  /** `restarted` counts the node's Ceph daemons that were restarted. `left` describes those that still run old code, with the reasons. */
  | { readonly type: 'ceph.done'; readonly node: string; readonly restarted: number; readonly left: readonly string[] }
  | {
      readonly type: 'warned';
      readonly subject: string;
      readonly headline: string;
      readonly advice: RichText;
      /** True if the headline begins with its verb, so that the subject's name completes it. */
      readonly isPredicate?: true;
      /** The reason why a guest stays on its current node. */
      readonly stays?: string;
      /** What the administrator must do before starting that guest. It becomes part of the guest's temporary change. */
      readonly precondition?: string;
      /** The work that the run leaves out from now on. The unfinished steps of its nodes are dropped. */
      readonly limit?: NodeLimit;
      /** The text of an earlier warning that no longer applies. */
      readonly takesBack?: string;
      /** True if the warning says what the run is waiting for, so that it is dropped when the run pauses, is interrupted or ends. */
      readonly isWait?: true;
      /** True if the guest was stopped, and its node's reboot starts it. */
      readonly isStartedByReboot?: true;
      /** The guest that has stopped, and that the run no longer waits for. */
      readonly stoppedVmid?: number;
      /** True if nothing shows that its owner has stopped that guest. */
      readonly isLost?: true;
      /** The mount points of the network shares without which the machine has started. */
      readonly missedShares?: readonly string[];
      /** True if the warning describes work that was left undone on the machine, so that the machine's result lists it too. */
      readonly isRemainingWork?: true;
      /** True if the machine got a rejected version during its upgrade, so that its turn ends as failed. */
      readonly isRejectedInstall?: true;
      /** True if the warning only says that the run goes on with other updates than it had planned. */
      readonly isPlanChange?: true;
      /** True if the warning is about a slow drain. Its advice holds only while the run waits for that. */
      readonly isDelay?: true;
      /** True if the warning is about what the machine has lost in an earlier run. */
      readonly isEarlierDamage?: true;
      /** True if the machine is neither healthy nor broken, so that it keeps both its update and its copy. */
      readonly isDoubt?: true;
      /** The storage, as `NODE/STORAGE`, whose fault is the reason for that doubt. */
      readonly faultyPool?: string;
      /** True if the warning is about an update that waits for a restart. */
      readonly isRestartDue?: true;
      /** True if somebody must unlock the machine after its restart. */
      readonly needsUnlock?: true;
      /** True if the VM is patched without the guest agent that it was to get. */
      readonly isAgentGivenUp?: true;
    }
  /** `by` is the user who requested the pause. `votes` is missing on a standalone node or if quorum could not be read. */
  | (PauseReason & {
      readonly type: 'run.paused';
      readonly step?: StepId;
      readonly code: PauseCode;
      readonly by?: string;
      readonly votes?: QuorumVotes;
    })
  /** A person has used `proxroll pause` while the run was paused for a problem, which stops the other runs too. */
  | { readonly type: 'pause.requested'; readonly by?: string }
  /** From here on, the run only undoes its temporary changes, and then ends with `run.abandoned`. */
  | (Postponement & { readonly type: 'work.postponed'; readonly step?: StepId })
  /** `after` describes where the guests ended up, and `unhealthy` lists what the final health check found. */
  | {
      readonly type: 'run.finished';
      readonly patched: readonly string[];
      readonly left: readonly RichText[];
      readonly after?: PostRunGuestCheck;
      readonly unhealthy?: readonly HealthProblem[];
      readonly cves?: readonly MachineCveResult[];
    }
  /**
   * The run ended early. If `refused` is set, the run was not cancelled by a user; its plan was rejected, and `refused` gives the reason.
   * `unfinished` is missing if it would be empty.
   */
  | {
      readonly type: 'run.abandoned';
      readonly outstanding: readonly RichText[];
      readonly unfinished?: readonly UnfinishedMachine[];
      readonly unhealthy?: readonly HealthProblem[];
      readonly by?: string;
      readonly refused?: string;
      readonly postponed?: Postponement;
      /** The node whose rollback has ended the run. That rollback takes over the changes that keep the node out of service. */
      readonly handedOver?: string;
    };

/** What an unfinished step has done. An upgrade may have `installed` a part of its packages, and a restart may have taken its guest down. */
export type PartialStepResult =
  | { readonly effect: 'none' }
  | { readonly effect: 'went-down' }
  /** `unconfigured` names those of them whose new files are in place, but which are not configured. */
  | { readonly effect: 'partial'; readonly installed: PackageSet; readonly unconfigured?: readonly string[] };

/** A node or machine that a cancelled run leaves failed, rolled back or partly patched. `left` describes its state and what remains to do. */
export interface UnfinishedMachine extends TurnNotes {
  readonly machine: string;
}

/**
 * The cluster's quorum votes: how many are present, how many are needed, and how many would remain if the node with the most votes failed.
 */
export interface QuorumVotes {
  readonly present: number;
  readonly needed: number;
  readonly afterOneMore: number;
}

/** The fields of an event other than `type`. */
export type RunEventPayload<T extends RunEvent['type']> = Omit<Extract<RunEvent, { type: T }>, 'type'>;

/** Holds the reason why a machine's changes are being undone, and the message to report afterwards. */
export interface MachinePatchFailure {
  readonly why: string;
  readonly undone: string;
  /** Both texts as data. */
  readonly causes?: readonly [why: Cause, undone: Cause];
}

/** The node that an HA guest is on when a drain or return ends. */
export interface HaManagedGuest extends GuestIdentity {
  readonly on: string;
}

/**
 * Identifies a group of steps that are planned together. The journal calls such a group a wave.
 *
 * - `before:NODE`: the node's steps up to and including the upgrade.
 * - `after:NODE`: the remaining steps, planned once the result of the upgrade is known.
 * - `again:NODE`: steps that are repeated because their changes were reverted when the run paused before the reboot. On a server,
 *   they are the steps that take it offline.
 * - `turn:MACHINE`: all steps that patch a machine that is not a node.
 * - `undo:MACHINE`: the steps that roll such a machine back after a failure.
 */
export type StepGroupId =
  | RunWideStepGroupId
  | `before:${string}`
  | `after:${string}`
  | `again:${string}`
  | `turn:${string}`
  | `undo:${string}`;

/**
 * Identifies a group of steps that belongs to the whole run and not to one machine. `refresh-machines` updates the package lists of
 * machines that are not nodes. `put-back` reverts temporary changes when the run pauses or ends. `handover` rejects the
 * bad version before a rollback ends the run. `start-stopped` starts a stopped container, and then updates its package lists.
 */
export type RunWideStepGroupId = ParallelStepGroupId | 'refresh-machines' | 'start-stopped' | 'restart-ceph' | 'put-back' | 'handover';

/** The groups whose steps run on several nodes at once. A new plan for such a group replaces its unfinished steps. */
export const parallelStepGroupIds = ['refresh', 'balancer-off', 'fetch', 'balancer-on'] as const;
export type ParallelStepGroupId = (typeof parallelStepGroupIds)[number];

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

export type StepCrashRecoveryData = Readonly<Record<string, string | number | boolean | readonly string[]>>;

export interface JournalEntry extends GuestIdentities {
  readonly v: 1;
  readonly seq: number;
  readonly at: number;
  readonly event: RunEvent;
  readonly clock?: ClockStamp;
}

/** Lists the work that is still outstanding after the run has finished with a machine. The list is empty if the machine was up to date. */
export function listRemainingMachineWork({ upToDate, left }: Pick<RunEventPayload<'node.done'>, 'upToDate' | 'left'>): readonly RichText[] {
  return upToDate === true ? [] : left;
}

/** Lists the same work as `listRemainingMachineWork`, as data. */
export function listRemainingCauses(turn: Pick<RunEventPayload<'node.done'>, 'upToDate' | 'left' | 'causes'>): readonly Cause[] {
  return listRemainingMachineWork(turn).length === 0 ? [] : listCauses(turn);
}

/** Returns true if an `update` command was the only work on the machine, in which case it is unknown whether anything was patched. */
export function ranOnlyUpdateCommand(done: Pick<RunEventPayload<'node.done'>, 'ranUpdateCommand' | 'packages' | 'rebooted'>): boolean {
  return done.ranUpdateCommand === true && done.packages === 0 && !done.rebooted;
}
