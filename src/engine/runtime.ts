/** What a run works with, and what it needs from each kind of machine. */
import type { Config } from '../config/schema.ts';
import type { CredentialsByConfigKey } from '../model/network/credentials.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { Ports } from '../ports/ports.ts';
import type { RecoveryTarget } from './safety/recovery-gate.ts';
import type { RunState } from './journal/run-state.ts';
import type { QuorumVotes } from '../model/run/event.ts';
import type { Finding } from '../model/run/finding.ts';
import type { FinalGuestState } from '../model/guests/final-guest-state.ts';
import type { TemporaryChange } from '../model/run/temporary-change.ts';
import type { PauseError, PauseCode } from '../model/run/pause.ts';
import type { MachinePatchStatus } from '../model/metrics.ts';
import type { SkippedMachine, MachinePlan, Plan } from '../model/plan/plan.ts';
import type { MachineStep, Step } from '../model/plan/step.ts';
import type { Argv, Host } from '../ports/shell.ts';
import type { RunContext, NodeStepHandlers, MachineStepHandler } from './run-context.ts';

/** Made once, in `main.ts` or by the simulator. */
export interface Runtime {
  readonly ports: Ports;
  readonly config: Config;
  readonly stages: Stages;
  /** The stages a person asked for; all if missing. */
  readonly onlyStages?: readonly string[];
  readonly logins?: CredentialsByConfigKey;
  /** Renew certificates now, also those that are valid for long enough. */
  readonly renew?: true;
  /** Resolves when the notifications so far are sent or given up. Missing without receivers. */
  readonly flushNotifications?: () => Promise<void>;
  /** Called with an unexpected error that ends the turn of one machine and not the run. */
  readonly onBug?: (machine: string, error: unknown) => void;
  readonly version: string;
  /**
   * What a peer gives to curl if the node that runs proxroll is not back after `waitedMs`; nothing if there is nothing to send. Holds secrets.
   * Missing without receivers.
   */
  readonly buildRebootAlert?: (state: RunState, peer: string, waitedMs: number) => string | undefined;
}

/** The same site for a round of reboots: nothing is installed, and every node reboots once. */
export function withRebootOnly(site: Runtime): Runtime {
  return { ...site, config: { ...site.config, upgrade: 'none', reboot: 'always' } };
}

export function listStageNames({ nodes, later }: Stages): readonly string[] {
  return [nodes.name, ...later.map(({ name }) => name)];
}

/** The same site for a run of these stages only. */
export function restrictToStages(site: Runtime, names: readonly string[]): Runtime {
  const { nodes, later } = site.stages;
  const wanted = {
    nodes: names.includes(nodes.name) ? nodes : excludeAllNodes(nodes),
    later: later.filter(({ name }) => names.includes(name)),
  };
  return { ...site, stages: wanted, onlyStages: names };
}

/** The cluster is looked at as always, and all nodes are excluded from the run. */
function excludeAllNodes(nodes: NodeStage): NodeStage {
  const without = (config: Config, { nodes: all }: Pick<ClusterState, 'nodes'>): Config => ({
    ...config,
    excluded_nodes: all.map(({ name }) => name),
  });
  return {
    ...nodes,
    check: (seen, config, wanted) => nodes.check(seen, without(config, seen), wanted),
    prepare: (context, wasPaused) =>
      nodes.prepare(
        { ...context, runtime: { ...context.runtime, config: without(context.runtime.config, context.getClusterState()) } },
        wasPaused,
      ),
    listRefreshes: () => [],
    plan: (seen, config, only) => ({ ...nodes.plan(seen, without(config, seen), only), left: [] }),
  };
}

/** Each folder of `stages/` has one stage; `stages/index.ts` lists them in their order. */
export interface Stages {
  /** The first stage, which every run needs: it looks at the cluster, whose lock the run takes. */
  readonly nodes: NodeStage;
  readonly later: readonly MachineStage[];
}

export interface MachineStage {
  /** One word: in the ids of its steps, and above its machines in the plan. */
  readonly name: string;
  readonly steps: Readonly<Record<string, MachineStepHandler>>;
  /** Updates what the plan is made from, such as package lists. A machine on which it fails is left out. */
  refresh?(site: Runtime, seen: ClusterState, stop: AbortSignal): Promise<readonly MachineListRefresh[]>;
  /** Looks at its machines and changes nothing. A machine that does not answer is left out with the reason. */
  plan(site: Runtime, seen: ClusterState): Promise<StagePlan>;
  /** Titles of all machines that the configuration names for it; nothing if that is unknown. Asks no machine. */
  listConfiguredMachines?(config: Config, seen: ClusterState): readonly string[] | undefined;
  /** What is pending now in its machines, for monitoring; those that do not answer are missing. */
  readPatchStatus?(site: Runtime, seen: ClusterState): Promise<readonly MachinePatchStatus[]>;
  /** The command that prints the lines of the configuration for its machines. */
  readonly configHintCommand?: string;
  /** How many of its machines may have their turn at once; four if missing. */
  getMaxConcurrency?(config: Config): number;
  /** Why a machine is skipped after what happened to others. */
  findSkipReason?(track: MachinePlan, context: RunContext): string | undefined;
  /** Asks the machine of this step why its installed packages need a restart; the list is empty if they do not. */
  readRestartReasons?(step: MachineStep, context: RunContext): Promise<readonly string[]>;
  /** How to undo the changes to a machine that failed at this step; nothing if it stays as it is. */
  undo?(step: MachineStep, failure: Pick<PauseError, 'code' | 'reason'>, context: RunContext): UndoPlan | undefined;
  /** How the last health check probes a machine whose turn succeeded. */
  recoveryTarget?(track: MachinePlan, context: RunContext): RecoveryTarget | undefined;
  /** What else a person should know of a machine that failed at this step. */
  afterFailure?(step: MachineStep, context: RunContext): readonly string[];
}

export interface PackageListRefresh {
  readonly on: Host;
  readonly refresh: Argv;
}

export interface MachineListRefresh extends PackageListRefresh {
  readonly step: MachineStep;
}

export interface UndoPlan {
  readonly steps: readonly MachineStep[];
  /** What is reported afterwards, with what a person can do next. */
  readonly undone: string;
}

export interface StagePlan {
  readonly machines: readonly PlannedMachine[];
  readonly left: readonly SkippedMachine[];
}

export interface PlannedMachine extends MachinePlan {
  /** Why it has to be restarted; missing if it has not. */
  readonly restart?: string;
  /** What it gets if the turn of its node restarts it anyway, if that is something else. */
  readonly getsWithNode?: readonly string[];
  /** It is rolled back automatically if its upgrade breaks it. */
  readonly mayRollBack?: true;
}

export interface NodeStage {
  readonly name: string;
  readonly steps: NodeStepHandlers;
  /**
   * @param previous an earlier snapshot of the same run, from which expensive readings are reused.
   * @returns everything that could be read, and why the rest could not
   * @throws when not even the own node tells who it is
   */
  discover(site: Runtime, previous?: ClusterState): Promise<ClusterState>;
  check(seen: ClusterState, config: Config, wanted: CheckScope): readonly Finding[];
  /** The package lists that a plan is made from. */
  listRefreshes(seen: ClusterState, config: Config, only: readonly string[]): readonly PackageListRefresh[];
  /** Updates those lists, and waits for what passes by itself. @returns the cluster to plan for @throws PauseError, ProcessStoppedError */
  prepare(context: RunContext, wasPaused: boolean): Promise<ClusterState>;
  /** @param only the nodes a person asked for; empty means all */
  plan(seen: ClusterState, config: Config, only: readonly string[]): Plan;
  /** What the journal calls done is not done again. @throws PauseError, ProcessStoppedError, CancelRequestedError */
  execute(context: RunContext, wasPaused: boolean): Promise<void>;
  /** Where guests are at the end of the run; nothing if no node was worked on. */
  readFinalGuestState(context: RunContext): Promise<FinalGuestState | undefined>;
  /** Whether the cluster can wait for a person; nothing without a cluster, or if it is not known. */
  readVotes(context: RunContext): Promise<QuorumVotes | undefined>;
  /** @returns the steps that undo these temporary changes, in their order */
  planRevertSteps(loans: readonly TemporaryChange[]): readonly Step[];
  /** @returns the steps that undo what should not last during a pause @param isEnding this process ends, so it waits for nothing new */
  planRevertStepsAtPause(state: RunState, code: PauseCode, isEnding: boolean): readonly Step[];
}

export interface CheckScope {
  readonly run?: string;
  /** Temporary changes of that run, which are no findings. */
  readonly loans?: readonly TemporaryChange[];
  readonly only: readonly string[];
  readonly refreshed?: true;
}
