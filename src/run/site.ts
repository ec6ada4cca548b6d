/** What a run works with, and what it needs from each kind of machine. */
import type { Config } from '../config/schema.ts';
import type { Logins } from '../model/login.ts';
import type { Snapshot } from '../model/snapshot.ts';
import type { Ports } from '../ports/ports.ts';
import type { RecoveryTarget } from './recovery-gate.ts';
import type { RunState } from './state.ts';
import type { Votes } from '../model/event.ts';
import type { Finding } from '../model/finding.ts';
import type { GuestsAfter } from '../model/guests-after.ts';
import type { Loan } from '../model/loan.ts';
import type { Pause, PauseCode } from '../model/pause.ts';
import type { MachineCondition } from '../model/metrics.ts';
import type { LeftOut, MachineTrack, Plan } from '../model/plan.ts';
import type { StageStep, Step } from '../model/step.ts';
import type { Argv, Host } from '../ports/shell.ts';
import type { Context, NodeHandlers, StageHandler } from './context.ts';

/** Made once, in `main.ts` or by the simulator. */
export interface Site {
  readonly ports: Ports;
  readonly config: Config;
  readonly stages: Stages;
  /** The stages a person asked for; all if missing. */
  readonly onlyStages?: readonly string[];
  readonly logins?: Logins;
  /** Renew certificates now, also those that are valid for long enough. */
  readonly renew?: true;
  /** Resolves when the notifications so far are sent or given up. Missing without receivers. */
  readonly told?: () => Promise<void>;
  /** Called with an unexpected error that ends the turn of one machine and not the run. */
  readonly onBug?: (machine: string, error: unknown) => void;
  readonly version: string;
  /**
   * What a peer gives to curl if the node that runs proxroll is not back after `waitedMs`; nothing if there is nothing to send. Holds secrets.
   * Missing without receivers.
   */
  readonly notBack?: (state: RunState, peer: string, waitedMs: number) => string | undefined;
}

/** The same site for a round of reboots: nothing is installed, and every node reboots once. */
export function rebootOnly(site: Site): Site {
  return { ...site, config: { ...site.config, upgrade: 'none', reboot: 'always' } };
}

export function stageNames({ nodes, later }: Stages): readonly string[] {
  return [nodes.name, ...later.map(({ name }) => name)];
}

/** The same site for a run of these stages only. */
export function onlyStages(site: Site, names: readonly string[]): Site {
  const { nodes, later } = site.stages;
  const wanted = {
    nodes: names.includes(nodes.name) ? nodes : lookingOnly(nodes),
    later: later.filter(({ name }) => names.includes(name)),
  };
  return { ...site, stages: wanted, onlyStages: names };
}

/** The cluster is looked at as always, and all nodes are excluded from the run. */
function lookingOnly(nodes: NodeStage): NodeStage {
  const without = (config: Config, { nodes: all }: Pick<Snapshot, 'nodes'>): Config => ({
    ...config,
    excluded_nodes: all.map(({ name }) => name),
  });
  return {
    ...nodes,
    check: (seen, config, wanted) => nodes.check(seen, without(config, seen), wanted),
    ready: (context, wasPaused) =>
      nodes.ready({ ...context, site: { ...context.site, config: without(context.site.config, context.seen()) } }, wasPaused),
    lists: () => [],
    plan: (seen, config, only) => ({ ...nodes.plan(seen, without(config, seen), only), left: [] }),
  };
}

/** Each folder of `stages/` has one stage; `stages/index.ts` lists them in their order. */
export interface Stages {
  /** The first stage, which every run needs: it looks at the cluster, whose lock the run takes. */
  readonly nodes: NodeStage;
  readonly later: readonly Stage[];
}

export interface Stage {
  /** One word: in the ids of its steps, and above its machines in the plan. */
  readonly name: string;
  readonly steps: Readonly<Record<string, StageHandler>>;
  /** Updates what the plan is made from, such as package lists. A machine on which it fails is left out. */
  refresh?(site: Site, seen: Snapshot, stop: AbortSignal): Promise<readonly StageLists[]>;
  /** Looks at its machines and changes nothing. A machine that does not answer is left out with the reason. */
  plan(site: Site, seen: Snapshot): Promise<StagePlan>;
  /** Titles of all machines that the configuration names for it; nothing if that is unknown. Asks no machine. */
  named?(config: Config, seen: Snapshot): readonly string[] | undefined;
  /** What is pending now in its machines, for monitoring; those that do not answer are missing. */
  condition?(site: Site, seen: Snapshot): Promise<readonly MachineCondition[]>;
  /** The command that prints the lines of the configuration for its machines. */
  readonly linesFrom?: string;
  /** How many of its machines may have their turn at once; four if missing. */
  atOnce?(config: Config): number;
  /** Why a machine is skipped after what happened to others. */
  against?(track: MachineTrack, context: Context): string | undefined;
  /** Asks the machine of this step why its installed packages need a restart; the list is empty if they do not. */
  readRestartReasons?(step: StageStep, context: Context): Promise<readonly string[]>;
  /** How to undo the changes to a machine that failed at this step; nothing if it stays as it is. */
  undo?(step: StageStep, failure: Pick<Pause, 'code' | 'reason'>, context: Context): Undo | undefined;
  /** How the last health check probes a machine whose turn succeeded. */
  recoveryTarget?(track: MachineTrack, context: Context): RecoveryTarget | undefined;
  /** What else a person should know of a machine that failed at this step. */
  afterFailure?(step: StageStep, context: Context): readonly string[];
}

export interface Lists {
  readonly on: Host;
  readonly refresh: Argv;
}

export interface StageLists extends Lists {
  readonly step: StageStep;
}

export interface Undo {
  readonly steps: readonly StageStep[];
  /** What is reported afterwards, with what a person can do next. */
  readonly undone: string;
}

export interface StagePlan {
  readonly machines: readonly PlannedMachine[];
  readonly left: readonly LeftOut[];
}

export interface PlannedMachine extends MachineTrack {
  /** Why it has to be restarted; missing if it has not. */
  readonly restart?: string;
  /** What it gets if the turn of its node restarts it anyway, if that is something else. */
  readonly getsWithNode?: readonly string[];
  /** It is rolled back automatically if its upgrade breaks it. */
  readonly mayRollBack?: true;
}

export interface NodeStage {
  readonly name: string;
  readonly steps: NodeHandlers;
  /**
   * @param previous an earlier snapshot of the same run, from which expensive readings are reused.
   * @returns everything that could be read, and why the rest could not
   * @throws when not even the own node tells who it is
   */
  look(site: Site, previous?: Snapshot): Promise<Snapshot>;
  check(seen: Snapshot, config: Config, wanted: Wanted): readonly Finding[];
  /** The package lists that a plan is made from. */
  lists(seen: Snapshot, config: Config, only: readonly string[]): readonly Lists[];
  /** Updates those lists, and waits for what passes by itself. @returns the cluster to plan for @throws Pause, StopAsked */
  ready(context: Context, wasPaused: boolean): Promise<Snapshot>;
  /** @param only the nodes a person asked for; empty means all */
  plan(seen: Snapshot, config: Config, only: readonly string[]): Plan;
  /** What the journal calls done is not done again. @throws Pause, StopAsked, StopWished */
  carryOut(context: Context, wasPaused: boolean): Promise<void>;
  /** Where guests are at the end of the run; nothing if no node was worked on. */
  guestsAfter(context: Context): Promise<GuestsAfter | undefined>;
  /** Whether the cluster can wait for a person; nothing without a cluster, or if it is not known. */
  votes(context: Context): Promise<Votes | undefined>;
  /** @returns the steps that undo these temporary changes, in their order */
  stepsBack(loans: readonly Loan[]): readonly Step[];
  /** @returns the steps that undo what should not last during a pause @param isEnding this process ends, so it waits for nothing new */
  stepsBackAtPause(state: RunState, code: PauseCode, isEnding: boolean): readonly Step[];
}

export interface Wanted {
  readonly run?: string;
  /** Temporary changes of that run, which are no findings. */
  readonly loans?: readonly Loan[];
  readonly only: readonly string[];
  readonly refreshed?: true;
}
