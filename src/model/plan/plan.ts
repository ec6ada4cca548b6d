/** A plan says what a run will do, and which machines it skips and why. It is plain data, so it can be printed, compared and journaled. */
import { isLeftOutByApproval } from '../packages/approved-versions.ts';
import { waitsForOtherMachines, type PackageSet, type WithheldUpdate } from '../packages/package-set.ts';
import type { MachineStep, Step } from './step.ts';
import { isShutdownMethod, type EvacuationMethod } from '../guest-policies/evacuation-method.ts';
import { listLeftOutUpdates, withholdingTexts } from '../rejected-versions/rejection-text.ts';
import type { PlannedHook } from '../hooks/hook.ts';
import type { RunSchedule } from '../schedules/run-schedule.ts';
import type { KernelDecisions } from '../kernels/kernel-waits.ts';
import type { RunTargets } from './targets.ts';
import type { EndedWorkloads } from '../health/workload.ts';
import type { BackupJob } from '../guests/backup-job.ts';
import type { Cause, SkipBlocker } from '../run/cause.ts';
import { cmd, joinText, listDistinctTexts, rich, type RichText } from '../text/rich-text.ts';
import type { SuspectUpdate } from '../packages/suspect-update.ts';
import type { Finding } from '../run/finding.ts';
import type { GuestIdentities } from '../guests/guest-identities.ts';

export interface Plan extends GuestIdentities {
  /** The time when proxroll read the cluster state that this plan is based on. */
  readonly takenAtMs: number;
  /** The nodes in the order in which they are patched. The local node comes last. */
  readonly nodePlans: readonly NodePlan[];
  /** The guests, devices and other machines that are not cluster nodes, in the order in which they are patched. */
  readonly machines?: readonly MachinePlan[];
  readonly skippedMachines: readonly SkippedMachine[];
  /** A summary of the planned guest migrations. It is missing if no node is drained or the cluster has only one node. */
  readonly moves?: MigrationPlanSummary;
  /** The hooks that the run will call. The list is missing if there are none. */
  readonly hooks?: readonly PlannedHook[];
  /** The services and containers that the planned restarts would end. The list is missing if there are none. */
  readonly endedByRestart?: readonly EndedWorkloads[];
  /** The owner's backup jobs for which a turn would wait. The list is missing if there are none. */
  readonly backupJobs?: readonly BackupJob[];
  /** The node that `proxroll drain` empties for manual maintenance. It is missing in the plans of all other runs. */
  readonly manualNode?: string;
  /** The unfinished run that a rollback ends first. The node plans describe the cluster after that. */
  readonly replaces?: ReplacedRun;
  /** If this is set, the plan says nothing about any other machine. */
  readonly targets?: RunTargets;
  /** The named schedule with whose settings the plan was made. */
  readonly schedule?: RunSchedule;
  /** True if the timer leaves out work on nodes because of an obstacle. */
  readonly skipsBlockedWork?: true;
  /** What was decided about new kernels. It is missing if there was nothing to decide. */
  readonly kernelDecisions?: KernelDecisions;
}

export interface ReplacedRun {
  readonly run: string;
  /** The temporary changes that are undone before the rollback's turn. The rollback undoes the others afterwards. */
  readonly undoes: readonly { readonly id: string; readonly description: string }[];
}

/** The plan for one node. Whether the node reboots is decided again after its upgrade. */
export interface NodePlan {
  readonly node: string;
  readonly steps: readonly Step[];
  readonly set: PackageSet;
  /** The reasons why the node is expected to need a reboot. The list is empty if no reboot is expected. */
  readonly rebootReasons: readonly string[];
  /** True if the node is drained before its packages are upgraded. */
  readonly drained: boolean;
  readonly guests: readonly GuestEvacuation[];
  /** Every guest that is stopped or restarted for this node, wherever it runs. Use `listDisruptedGuests` to read it. */
  readonly disrupts?: readonly DisruptedGuest[];
  /**
   * The migrations that drain the node. Migrations that free memory on the target nodes come first, so that the node's own guests fit there
   * afterwards. The list is missing if no way to place all guests was found.
   */
  readonly out?: readonly PlannedGuestMigration[];
  /** The migrations that bring guests back once the node is healthy. */
  readonly back?: readonly PlannedGuestMigration[];
  /** The nodes that are patched earlier, because their present versions are too old for this node's guests. */
  readonly afterNodes?: readonly string[];
  /** A remark for the user, such as why the node has this position in the order. */
  readonly note?: RichText;
}

export interface MachinePlan {
  readonly stage: string;
  readonly machine: string;
  readonly steps: readonly MachineStep[];
  /** The other guests that are stopped or restarted for this machine. Use `listDisruptedGuests` to read it. */
  readonly disrupts?: readonly DisruptedGuest[];
  /** The machine's position in the patch order. Machines with a lower number are patched first, and machines without a number come last. */
  readonly wave?: number;
  /** True if the guest is upgraded before the nodes are, because patching its node restarts the guest anyway. */
  readonly beforeNodes?: true;
  /**
   * The check that runs immediately after the upgrade of a guest that is upgraded before its node. The guest's remaining steps run later,
   * once the node has been patched.
   */
  readonly precheck?: MachineStep;
  /**
   * A restart step that is added if the upgrade turns out to require a restart. It is missing if a restart is already planned or is not
   * allowed.
   */
  readonly lateRestart?: MachineStep;
  /** What can make that restart necessary. If this is missing, the plan does not announce the restart, and it becomes remaining work. */
  readonly restartCauses?: readonly RestartCause[];
  /** What its restart would not bring back. If this is present, even if empty, the machine is asked again after its upgrade. */
  readonly restartRisks?: readonly Finding[];
  /** True if this machine must not be patched in parallel with another machine, because other machines depend on it or it has hooks. */
  readonly alone?: true;
  readonly hasHooks?: true;
  /** True for a container that is started for its turn, and stopped afterwards. Its updates are planned once it runs. */
  readonly isStopped?: true;
  /** True if a rollback would leave the guest locked, so that only a person may ask for one. */
  readonly isRollbackLockedOut?: true;
  /** True if a restart is due, but left out because the approved plan lacks it. */
  readonly lacksApproval?: true;
  /** Phrases that describe the changes for display, such as `a new certificate`. */
  readonly plannedWork: readonly string[];
  readonly set?: PackageSet;
  readonly suspects?: readonly SuspectUpdate[];
  /** A remark for the user, such as why the machine has this position in the order. */
  readonly note?: string;
}

export type PlannedTurn = NodePlan | MachinePlan;
type PlannedTurns = Pick<Plan, 'nodePlans' | 'machines'> | undefined;

/** Lists the nodes' turns, and then those of the other machines. */
export function listPlannedTurns(plan: PlannedTurns): readonly PlannedTurn[] {
  return [...(plan?.nodePlans ?? []), ...(plan?.machines ?? [])];
}

export function getTurnMachine(turn: PlannedTurn): string {
  return 'stage' in turn ? turn.machine : turn.node;
}

export function listPlannedMachines(plan: PlannedTurns): readonly string[] {
  return listPlannedTurns(plan).map(getTurnMachine);
}

export function findPlannedTurn(plan: PlannedTurns, machine: string): PlannedTurn | undefined {
  return listPlannedTurns(plan).find((turn) => getTurnMachine(turn) === machine);
}

export const restartCauseKinds = ['old-code', 'security-fix', 'unread-changelog', 'reboot-request', 'update-command'] as const;

export interface RestartCause {
  readonly kind: (typeof restartCauseKinds)[number];
  readonly packages: readonly string[];
}

/**
 * Lists the guests that are moved off the node or stopped before its upgrade. If the drain step has `sparesStopped` set, guests that only
 * need to be shut down for the reboot keep running during the upgrade, so they are not listed.
 */
export function listGuestsLeavingBeforeUpgrade({ steps, guests }: Pick<NodePlan, 'steps' | 'guests'>): readonly GuestEvacuation[] {
  const isSpared = steps.some((step) => step.kind === 'drain' && step.sparesStopped === true);
  return isSpared ? guests.filter(({ method }) => !isShutdownMethod(method)) : guests;
}

export function isEmptyPlan({ nodePlans, machines = [] }: Plan): boolean {
  return nodePlans.length === 0 && machines.length === 0;
}

export interface DisruptedGuest {
  readonly vmid: number;
  readonly title: string;
  /** `restart` is a short interruption, such as a container's migration. `stop` lasts until the node or storage server is back. */
  readonly effect: 'restart' | 'stop';
}

export interface GuestEvacuation {
  readonly vmid: number;
  readonly title: string;
  readonly method: EvacuationMethod;
  /** Present if proxroll has chosen between a migration and a shutdown. */
  readonly policy?: 'migrate-or-shutdown';
  /** Why that choice is a shutdown. */
  readonly cannotMove?: string;
  /** True if the HA manager would have to move the guest, but no other node can take it. */
  readonly lacksHaTarget?: true;
  /** True if the guest is restarted. */
  readonly restarts?: true;
  readonly memoryBytes?: number;
}

/**
 * A planned guest migration. The target node is checked again just before the migration, and another node is chosen if the guest no longer
 * fits.
 */
export interface PlannedGuestMigration {
  readonly vmid: number;
  readonly title: string;
  readonly from: string;
  readonly to: string;
  readonly bytes: number;
}

/** Summarizes how much guest memory the whole run migrates. */
export type MigrationPlanSummary =
  | {
      readonly kind: 'planned';
      readonly movedBytes: number;
      /** A theoretical lower bound for the number of bytes that any plan would have to migrate. */
      readonly boundBytes: number;
      readonly without: GreedyPlacementBaseline;
      /**
       * The cases in which the cluster could not absorb a second node failure. If the node named in `also` failed while `node` is
       * rebooting, the remaining nodes would be `missingBytes` short of the memory that the guests need.
       */
      readonly spare: readonly { readonly node: string; readonly also: string; readonly missingBytes: number }[];
    }
  /**
   * The planner found no way to fit the guests on the other nodes. `impossible` means that no way exists, and `not-found` means that the
   * search stopped at its limit.
   */
  | {
      readonly kind: 'impossible' | 'not-found';
      readonly node: string;
      readonly missingBytes: number;
      /** The titles of the guests that fit nowhere, if known. */
      readonly guests: readonly string[];
      /**
       * The node to which the HA manager would migrate the first guest that fits nowhere. The HA manager picks a node regardless, because
       * it balances by the number of services and ignores memory.
       */
      readonly sentTo?: string;
      readonly without: GreedyPlacementBaseline;
    };

/**
 * A baseline for comparison: the result of moving each guest to the node with the most free memory. `stranded` lists the VMIDs that would
 * not fit.
 */
export interface GreedyPlacementBaseline {
  readonly movedBytes: number;
  readonly stranded: readonly number[];
}

export interface SkippedMachine extends SkipReason {
  readonly subject: string;
}

export interface SkipReason {
  /** It is missing if the cause is no fault. */
  readonly blocker?: SkipBlocker;
  readonly why: string;
  /** The parts of `why`, if it includes advice. */
  readonly causes?: readonly Cause[];
  /** What the user can do to get the machine patched. It is missing if no action is needed. */
  readonly remedy?: RichText;
  /** True if the machine is skipped because it needs nothing. Use {@link isSkippedAsUpToDate} to read it. */
  readonly upToDate?: true;
  /** True if the cause is no fault, for example a hold or a stopped guest. It does not prevent the success of a schedule. */
  readonly isExpected?: true;
  /** True for a stopped container that a run starts once that is due, so that it does not count as skipped. */
  readonly isStartedWhenDue?: true;
  /** True if a paused run has reserved the machine, so that it was not inspected. */
  readonly isReserved?: true;
  /** True if the approved plan patches the machine, but an obstacle has appeared since. Its work stays due. */
  readonly hasApprovedWork?: true;
  /** True if its backup storage is offline while a node is, and that node or one of its guests already has an open problem. */
  readonly followsOfflineNode?: true;
  /** Its storage as `NODE/STORAGE`, if that is full. */
  readonly faultyPool?: string;
  /** True if the machine has work that the approved plan does not cover. */
  readonly lacksApproval?: true;
  /** True if the machine or its node is on hold, so that its work only waits. */
  readonly isOnHold?: true;
  /** True if the machine has updates, but gets none of them, for example because of `upgrade: security`. */
  readonly hasSkippedUpdates?: true;
  /** The updates that the machine does not get because the run keeps to the versions of an approval. */
  readonly leftByApproval?: readonly WithheldUpdate[];
  readonly withheldCommand?: WithheldUpdate;
  /** The updates that the machine does not get because they have broken others. */
  readonly failedElsewhere?: readonly WithheldUpdate[];
  /** True if the guest or machine needs nothing but a restart, which proxroll may not perform. */
  readonly onlyNeedsRestart?: true;
  /** True if nothing remains but security fixes that are meant to wait for the machine's next restart. A run does not warn about that. */
  readonly awaitsNextRestart?: true;
}

export const nodeUpToDateReason = 'nothing pending, no reboot due';

export const noUpdatesSkipReason = { why: nodeUpToDateReason, upToDate: true } as const;
export const certificateNotDueReason = { why: 'valid for long enough', upToDate: true } as const;

/** Returns true if the machine was skipped because it needs nothing. The final report does not list such machines. */
export function isSkippedAsUpToDate({ upToDate }: SkipReason): boolean {
  return upToDate === true;
}

/** Returns the reason for skipping a machine on which the run would install nothing. A machine with skipped updates is not up to date. */
export function getNoUpgradeSkipReason(set: PackageSet, upgradeKey = 'upgrade', schedule?: RunSchedule): SkipReason {
  const { skipped, withheld = [], withheldCommand, brokenRepositories } = set;
  const leftOut = listLeftOutUpdates(set);
  if (leftOut.length === 0) return noUpdatesSkipReason;
  const causes = withheld.concat(withheldCommand ?? []).map(({ cause }) => cause);
  if (brokenRepositories !== undefined) causes.push('broken-repository');
  const remedies = [
    ...(skipped?.unread === undefined ? [] : [rich`to read the changelogs again: ${cmd`proxroll updates --refresh`}`]),
    ...(skipped === undefined ? [] : [`to install skipped updates, add them to upgrade_also or set ${upgradeKey}: full`]),
    ...listDistinctTexts(causes.map((cause) => withholdingTexts[cause].describeRemedy(schedule?.name))),
  ];
  const leftByApproval = withheld.filter(isLeftOutByApproval);
  const failedElsewhere = withheld.concat(withheldCommand ?? []).filter(waitsForOtherMachines);
  return {
    blocker: 'withheld',
    why: leftOut.join('; '),
    remedy: joinText(remedies, '; '),
    hasSkippedUpdates: true,
    ...(leftByApproval.length === 0 ? {} : { leftByApproval }),
    ...(failedElsewhere.length === 0 ? {} : { failedElsewhere }),
    ...(withheldCommand === undefined ? {} : { withheldCommand }),
  };
}

/** Lists the updates that are withheld or skipped on the machines that the plan does patch. */
export function listSkippedUpdatesOfPlannedMachines(plan: Plan | undefined): readonly SkippedMachine[] {
  return listPlannedTurns(plan).flatMap((turn) =>
    listLeftOutUpdates(turn.set ?? {}).map((why) => ({ subject: getTurnMachine(turn), why })),
  );
}

/** Describes a plan that changes nothing. */
export function describeEmptyPlan({ skippedMachines }: Pick<Plan, 'skippedMachines'>): string {
  return skippedMachines.some(({ hasSkippedUpdates }) => hasSkippedUpdates) ? 'all pending updates are skipped' : 'nothing to do';
}

/** Lists the answers of the restart gate for guests and other machines. */
export function listRestartRisks({ machines = [] }: Plan): readonly Finding[] {
  return machines.flatMap(({ restartRisks = [] }) => restartRisks);
}

export function hasAutomaticRollback({ steps }: Pick<MachinePlan, 'steps'>): boolean {
  return steps.some(({ rollbackMode }) => rollbackMode === 'automatic');
}
