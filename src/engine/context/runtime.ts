/** Defines the runtime that the engine works with, and the interfaces that each stage implements. */
import type { CredentialsByConfigKey } from '../../model/network/credentials.ts';
import type { PoolFault } from '../../gates/storage/pool-fault.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Ports } from '../../ports/ports.ts';
import type { ProbeResult, Regression } from '../../gates/machine-health/recovery.ts';
import type { MachineBaseline } from '../../model/health/health.ts';
import type { RunState } from '../journal/run-state.ts';
import type { QuorumVotes } from '../../model/run/event.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { PostRunGuestCheck } from '../../model/guests/final-guest-state.ts';
import type { TemporaryChange } from '../../model/run/temporary-change.ts';
import type { PauseError, PauseCode } from '../../model/run/pause.ts';
import type { RestartNeed } from '../../model/restart-facts/restart-need.ts';
import type { MachinePatchStatus } from '../../model/metrics.ts';
import type { SkippedMachine, MachinePlan, Plan } from '../../model/plan/plan.ts';
import type { InspectedSystem } from '../../model/plan/planning-record.ts';
import type { MachineStep, Step } from '../../model/plan/step.ts';
import type { Argv, Host } from '../../ports/shell.ts';
import type { MachineRole } from '../../gates/machine-health/machine-roles.ts';
import type { RunContext } from './run-context.ts';
import type { NodeStepHandlers, MachineStepHandlers } from './step-handler.ts';
import type { Timeline } from '../../model/time/age.ts';
import type { Rollback, RollbackRequest } from '../../model/run/rollback.ts';
import type { HealthProblem } from '../../model/health/health.ts';
import type { RunTargets } from '../../model/plan/targets.ts';
import { isRebootHeldBack, isRebootOnlyConfig, withNodeSettings } from '../../config/node-settings.ts';
import type { Obstacle } from '../../model/run/obstacle.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import type { NodeLimit } from '../../model/run/node-limit.ts';
import type { Cause } from '../../model/run/cause.ts';
import type { RunConfig } from '../../config/run-config.ts';
import type { RichText } from '../../model/text/rich-text.ts';
import type { GuestRollback, GuestRollbackRequest } from '../../model/run/guest-rollback.ts';

/** Bundles the I/O interfaces (ports), the configuration and the stages. It is created once, by `main.ts` or by the simulator. */
export interface Runtime {
  readonly ports: Ports;
  readonly config: RunConfig;
  readonly stages: Stages;
  readonly logins?: CredentialsByConfigKey;
  /** Caches the open sessions with web services, under the same keys as `logins`. Without this cache, every request logs in again. */
  readonly sessions?: Map<string, object>;
  /** If true, certificates are renewed even if they are not yet due. */
  readonly renew?: true;
  /**
   * The ids given with `--accept`. They are used only to preview the plan before a run; the run itself reads them from its `RunTrigger`.
   */
  readonly previewAcceptedIds?: readonly string[];
  /** Resolves when all pending notifications have been sent or have failed. It is missing if no receivers are configured. */
  readonly flushNotifications?: () => Promise<void>;
  /** Removes the configured secrets from a text. */
  readonly redact?: (text: string) => string;
  /** Called with an unexpected error that fails one machine but not the whole run. */
  readonly onBug?: (machine: string, error: unknown) => void;
  /** Called with what was read about each guest or other machine that can be patched. */
  readonly onSystemInspected?: (machine: string, system: InspectedSystem) => void;
  /** Announces some work on this many machines. The function that it returns is called as each is finished. */
  readonly countMachines?: (done: string, total: number) => () => void;
  /** If given, a plan leaves out the guests and other machines that would have to be inspected, except those with these titles. */
  readonly inspectsOnly?: readonly string[];
  readonly version: string;
  /**
   * Builds a curl configuration that lets another node (`peer`) send an alert if the node that runs proxroll is not back from its reboot
   * after `waitedMs`. The result contains secrets, and is `undefined` if there is nothing to send. This function is absent if no
   * notification receivers are configured.
   */
  readonly buildRebootAlert?: (state: RunState, peer: string, waitedMs: number) => string | undefined;
  /** The CA certificates that this alert needs, in PEM format. */
  readonly receiverCertificates?: string | undefined;
}

/** A reboot-only run that names a node reboots it despite its own `reboot: never`, because that is how the administrator finishes the work. */
export function withRebootsOfNamedNodes(runtime: Runtime, nodes: readonly string[]): Runtime {
  const { config } = runtime;
  const heldBack = isRebootOnlyConfig(config) ? nodes.filter((node) => isRebootHeldBack(config, node)) : [];
  return heldBack.length === 0 ? runtime : { ...runtime, config: withNodeSettings(config, heldBack, { reboot: undefined }) };
}

/** Returns a copy of the runtime in which machines may be patched at any time. */
export function withoutMaintenanceWindows(runtime: Runtime): Runtime {
  return { ...runtime, config: { ...runtime.config, windows: [] } };
}

/** Returns true if `--node` has left out the later stages. A run with targets may have both nodes and other machines. */
export function isLimitedToNodes({ config }: Runtime, only: readonly string[]): boolean {
  return only.length > 0 && config.spec?.scope.targets === undefined;
}

export function listStageNames({ nodes, later }: Stages): readonly string[] {
  return [nodes.name, ...later.map(({ name }) => name)];
}

/** Disables the node stage by excluding every node. The stage itself has to stay, because it also reads the cluster state. */
export function excludeAllNodes(nodes: NodePatchStage): NodePatchStage {
  const withAllExcluded = (config: RunConfig, { nodes: all }: Pick<ClusterState, 'nodes'>): RunConfig =>
    withNodeSettings(
      config,
      all.map(({ name }) => name),
      { patch: false },
    );
  return {
    ...nodes,
    check: (cluster, config, selection) => nodes.check(cluster, withAllExcluded(config, cluster), selection),
    prepare: (context, wasPaused) =>
      nodes.prepare(
        { ...context, runtime: { ...context.runtime, config: withAllExcluded(context.runtime.config, context.getClusterState()) } },
        wasPaused,
      ),
    decideLimits: () => [],
    listRefreshes: () => [],
    plan: (cluster, config, only) => ({ ...nodes.plan(cluster, withAllExcluded(config, cluster), only), skippedMachines: [] }),
  };
}

/** The stages of a run: first the cluster nodes, then the other kinds of machines. `stages/index.ts` defines their order. */
export interface Stages {
  /** The stage that patches the cluster nodes. Every run needs it, because it also reads the cluster state. */
  readonly nodes: NodePatchStage;
  readonly later: readonly MachinePatchStage[];
}

export interface MachinePatchStage {
  /** A single word that appears in the stage's step ids and as its heading in the plan. */
  readonly name: string;
  readonly steps: MachineStepHandlers;
  /** Lists the commands that refresh the machines' package lists before planning. A machine whose refresh fails is skipped. */
  refresh?(runtime: Runtime, cluster: ClusterState, stop: AbortSignal): Promise<readonly MachinePackageListRefresh[]>;
  /** Inspects the stage's machines without changing anything. An unreachable machine is skipped, with the reason. */
  plan(runtime: Runtime, cluster: ClusterState): Promise<StagePlan>;
  /** Starts, patches and stops the machines that the plan marks with `isStopped`. */
  readonly patchStoppedMachines?: (stage: MachinePatchStage, context: RunContext) => Promise<void>;
  /** Finds out what `proxroll rollback GUEST` would take back. A finding says why it is not possible. */
  readonly resolveRollback?: (
    runtime: Runtime,
    cluster: ClusterState,
    guest: GuestFacts,
    options: Omit<GuestRollbackRequest, 'guest'>,
  ) => Promise<GuestRollback | Finding>;
  /** Returns the titles of the machines configured for this stage without contacting them, or `undefined` if they cannot be determined. */
  listConfiguredMachines?(config: RunConfig, cluster: ClusterState): readonly string[] | undefined;
  /** Reads the pending updates of the stage's machines for monitoring. Unreachable machines are omitted. */
  readPatchStatus?(runtime: Runtime, cluster: ClusterState): Promise<readonly MachinePatchStatus[]>;
  /** True if the stage changes the nodes or their network, so that it waits while another run has reserved the nodes. */
  readonly affectsNodes?: true;
  /** The command that prints example configuration for this stage's machines. */
  readonly configHintCommand?: RichText;
  /** Returns how many machines may be patched at once. Without a limit, `turn-pace.ts` decides. */
  getMaxConcurrency?(config: RunConfig): number | undefined;
  /** Returns what the machine does for others. Without that, it restarts alone. */
  readRole?(machinePlan: MachinePlan, context: RunContext): Promise<MachineRole | undefined>;
  /** Returns a reason to skip this machine because of the results of machines that were patched earlier, or `undefined` to patch it. */
  findSkipReason?(machinePlan: MachinePlan, context: RunContext): Cause | undefined;
  /** Pauses the run if a turn that continues after a pause would now do more than the plan admits. */
  admitResumedTurn?(machinePlan: MachinePlan, context: RunContext): Promise<void>;
  /** Registers in `context.hosts` how the step's machine is reached now. A process knows that only of the machines that it has worked on. */
  locateMachine?(step: MachineStep, context: RunContext): Promise<void>;
  /** Returns whether and why the step's machine needs a restart after its upgrade. */
  readRestartNeed?(step: MachineStep, context: RunContext): Promise<RestartNeed>;
  /** Returns what a restart of the step's machine would not bring back. */
  readRestartRisks?(step: MachineStep, context: RunContext): Promise<readonly Finding[]>;
  /** Returns true if the step's machine has been restarted since its turn began, for example by its node's reboot. */
  hasRestartedDuringTurn?(step: MachineStep, context: RunContext): Promise<boolean>;
  /** Returns true if the machine's turn has to wait for one of those in progress to end, because they compete for space. */
  mustWaitForOthers?(machinePlan: MachinePlan, running: readonly MachinePlan[], context: RunContext): Promise<boolean>;
  /** Returns a fault of the machine's host, such as a full pool, that would explain why this step has failed. */
  findHostFault?(step: MachineStep, context: RunContext): Promise<PoolFault | undefined>;
  /** Returns the steps that undo the changes to a machine that failed at this step, or `undefined` to leave it as it is. */
  undo?(
    step: MachineStep,
    failure: MachineFailure,
    context: RunContext,
  ): Promise<MachineUndoPlan | undefined> | MachineUndoPlan | undefined;
  /** Draws the conclusions from a failed turn that has ended at this step, after any undo. `code` is set if the step has failed. */
  concludeFailure?(step: MachineStep, code: PauseError['code'] | undefined, context: RunContext): Promise<FailureConclusion>;
  /** Returns true if another task, such as a backup, has kept the machine locked for longer than a step waits. */
  hasLockWaitTimedOut?(step: MachineStep, context: RunContext): boolean;
  /** Returns the lock that another program holds on the guest, if one can be read. */
  readForeignLock?(guest: GuestFacts, context: RunContext): Promise<string | undefined>;
  /** Returns what worked on a Linux machine before it was patched. It is compared again before each further node and at the end. */
  getHealthBaseline?(machinePlan: MachinePlan, context: RunContext): MachineBaseline | undefined;
  /** Returns the probes that the final check of the run applies to a successfully patched device that has no such baseline. */
  recoveryTarget?(machinePlan: MachinePlan, context: RunContext): RecoveryProbeTarget | undefined;
  /** Deletes the packages that were downloaded for a machine whose upgrade is verified. */
  deleteDownloads?(machine: string, context: RunContext): Promise<void>;
  /** Stores what a person has done to the machines since the last run, before this one removes its traces. */
  readonly noteOutsideChanges?: (context: RunContext) => Promise<void>;
  /** Removes what is no longer needed once the final health check is over. */
  readonly cleanUpAfterRun?: (unhealthy: readonly HealthProblem[], context: RunContext) => Promise<void>;
  /** Returns additional notes for the user about a machine that failed at this step. */
  afterFailure?(step: MachineStep, context: RunContext): Promise<readonly Cause[]>;
}

/** The estimated duration (95th percentile) of one part of the work on a machine, such as its reboot. */
export interface PatchDurationEstimate {
  readonly what: string;
  readonly ms: number;
}

export interface RecoveryProbeTarget {
  readonly subject: string;
  readonly expected: readonly string[];
  probe(): Promise<readonly (ProbeResult | Regression)[]>;
}

export interface PackageListRefresh {
  readonly on: Host;
  readonly refresh: Argv;
}

export interface MachinePackageListRefresh extends PackageListRefresh {
  readonly step: MachineStep;
}

export interface MachineFailure extends Pick<PauseError, 'code' | 'reason'> {
  readonly isHostFault?: boolean;
}

export interface MachineUndoPlan {
  readonly steps: readonly MachineStep[];
  /** The message to report after the undo, including what the user can do next. */
  readonly undone: Cause;
}

export interface FailureConclusion {
  readonly notes: readonly Cause[];
  readonly unrelatedDamage?: readonly string[];
  readonly isUpdateBlamed?: boolean;
  readonly faultyPool?: string;
  readonly lackedSnapshotSpace?: true;
}

export interface PlannedSkip extends SkippedMachine {
  /** Set if the reason also asks for a restart: what remains of it if patching the nodes restarts the guest. */
  readonly whyIfRestarted?: string;
}

export interface StagePlan {
  readonly machines: readonly PlannedMachine[];
  readonly skippedMachines: readonly PlannedSkip[];
}

export interface PlannedMachine extends MachinePlan {
  /** The reason why the machine needs a restart, if it does. */
  readonly restart?: string;
  /** True if the guest is rolled back automatically when its upgrade breaks it. */
  readonly mayRollBack?: true;
}

export interface NodePatchStage {
  readonly name: string;
  readonly steps: NodeStepHandlers;
  /**
   * Reads the cluster state. Anything unreadable is recorded as unknown; it throws only if the local node cannot be identified.
   *
   * @param previous - An earlier state from the same run, whose expensive results are reused.
   */
  discover(runtime: Runtime, previous?: ClusterState): Promise<ClusterState>;
  check(cluster: ClusterState, config: RunConfig, selection: PreflightCheckScope): readonly Finding[];
  /** Decides what a run of the timer leaves out so that nothing blocks it. The list is empty if that is not possible. */
  decideLimits(
    cluster: ClusterState,
    config: RunConfig,
    selection: PreflightCheckScope,
    refreshFailures?: readonly Finding[],
  ): readonly NodeLimit[];
  /** Finds another node whose state forbids this step. */
  findUnhealthyNode(step: Pick<Step, 'machine' | 'kind'>, context: RunContext): Promise<Obstacle | undefined>;
  /** Finds out what a rollback would take back, without changing anything. A finding says why it is not possible. */
  resolveRollback(runtime: Runtime, request: RollbackRequest): Promise<Rollback | Finding>;
  /** Predicts where the guests run, and which nodes are in service, once the changes have been reverted. */
  predictStateAfterRevert(cluster: ClusterState, config: RunConfig, changes: readonly TemporaryChange[]): ClusterState;
  /** Lists the commands that refresh the package lists on the selected nodes. */
  listRefreshes(cluster: ClusterState, config: RunConfig, only: readonly string[]): readonly PackageListRefresh[];
  /**
   * Refreshes the package lists and waits for transient blockers to clear.
   *
   * @returns The cluster state to plan from.
   * @throws PauseError or ProcessStoppedError.
   */
  prepare(context: RunContext, wasPaused: boolean): Promise<ClusterState>;
  /**
   * Plans the nodes.
   *
   * @param only - The nodes selected with `--node`. An empty list means all.
   */
  plan(cluster: ClusterState, config: RunConfig, only: readonly string[]): Plan;
  /**
   * Patches the nodes, skipping the steps that the journal records as done.
   *
   * @throws PauseError, ProcessStoppedError or CancelRequestedError.
   */
  execute(context: RunContext, wasPaused: boolean): Promise<void>;
  /** Waits until the nodes that have just booted have started their guests. */
  waitForGuestAutostart(context: RunContext): Promise<void>;
  /** Deletes the snapshots of verified updates that are in the way, even in a run that patches no guest. */
  readonly releaseKeptSnapshots?: {
    beforePlanning(context: RunContext): Promise<void>;
    /** Returns whether the guest's pools had any. */
    beforeSkip(title: string, vmid: number, context: RunContext): Promise<boolean>;
    beforeMigration(vmid: number, context: RunContext): Promise<void>;
  };
  /** Shuts a guest down again that a boot has started while its storage server may still stop. It is cheap enough to call at every poll. */
  watchHeldConsumers(context: RunContext): Promise<void>;
  /** Corrects the status of the guests that the run has just started, which the cluster still reports as stopped. */
  withStartedGuests(cluster: ClusterState, context: RunContext): Promise<ClusterState>;
  /** Reads where the guests are at the end of the run. Returns `undefined` if no node was changed. */
  readFinalGuestState(context: RunContext): Promise<PostRunGuestCheck | undefined>;
  /** Compares the patched nodes with their baselines once more, when the run ends. */
  listFinalNodeProblems(context: RunContext): Promise<readonly HealthProblem[]>;
  /** Deletes the downloaded packages that an upgraded node does not need for a rollback. */
  deleteDownloads(node: string, context: RunContext): Promise<void>;
  /**
   * Journals what the HA manager has done at the run's request and no step has seen, and whether somebody has ended the run's HA maintenance.
   *
   * @param awaitsReturn - Waits briefly for the containers that the HA manager is still to restart, because no later process will see them.
   */
  recordHaActivity(context: RunContext, awaitsReturn?: boolean): Promise<void>;
  /** Estimates how long a node's turn in this plan takes, from the steps of these runs. */
  estimateTurn(node: string, plan: Plan, runs: readonly RunState[]): readonly PatchDurationEstimate[];
  /** Lists the guests that a move or HA maintenance has left down, when a run is cancelled. */
  listLostGuests(context: RunContext): Promise<readonly HealthProblem[]>;
  /** Reads the quorum votes, which show how urgent a pause is. Returns `undefined` on a standalone node or if they are unknown. */
  readVotes(context: RunContext): Promise<QuorumVotes | undefined>;
  /** Returns the steps that revert these temporary changes, in execution order. */
  planRevertSteps(changes: readonly TemporaryChange[]): readonly Step[];
  /**
   * Returns the steps that revert those temporary changes which must not stay in place while the run is paused.
   *
   * @param isEnding - True if the process is shutting down, in which case the steps must not wait for anything.
   */
  planRevertStepsAtPause(state: RunState, code: PauseCode, isEnding: boolean, timeline: Timeline): readonly Step[];
}

export interface PreflightCheckScope {
  readonly run?: string;
  /** The run's own temporary changes, which the checks must not report as problems. */
  readonly temporaryChanges?: readonly TemporaryChange[];
  readonly only: readonly string[];
  /** The ids of the findings that are accepted for this run. They are reported as warnings. */
  readonly accepted?: readonly string[];
  readonly refreshed?: true;
  /** The run's targets, which the commands in the advice repeat. */
  readonly targets?: RunTargets;
}
