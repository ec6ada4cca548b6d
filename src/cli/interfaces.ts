/** What commands need of the world. `main.ts` fills it with the real thing, tests with a few lines. */
import type { LoadedConfig } from '../config/load.ts';
import type { Config } from '../config/schema.ts';
import type { ClusterResources } from '../model/cluster/cluster-resources.ts';
import type { RunTrigger } from '../gates/admission.ts';
import type { ProgressByStep } from '../model/run/progress.ts';
import type { JournalEntry } from '../model/run/event.ts';
import type { Finding } from '../model/run/finding.ts';
import type { ClusterHold, HoldStatus, HoldRequest } from '../model/cluster/hold.ts';
import type { ListedGuest } from '../model/guests/guest.ts';
import type { HoldFacts } from '../model/cluster/node.ts';
import type { PackageChangeWithChangelog } from '../model/plan/package-changes.ts';
import type { Plan } from '../model/plan/plan.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { LoginResult, ResourceSource } from '../web/auth/login.ts';
import type { Clock } from '../ports/clock.ts';
import type { MachineKeys } from '../ports/machine-keys.ts';
import type { UpcomingRun } from '../notifications/upcoming-run-message.ts';
import type { RunView } from './live-view.ts';
import type { Terminal } from '../report/terminal/terminal.ts';
import type { PlanApproval } from '../engine/planning/approval.ts';
import type { RunOutcome as Conducted } from '../engine/lifecycle/execute-run.ts';
import type { ControlRequest } from '../engine/lifecycle/control-requests.ts';
import type { LastStartAttempt } from '../engine/lifecycle/last-start.ts';
import type { RunRequest } from '../engine/lifecycle/run-request.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import type { UnifiDeviceList } from '../stages/unifi/list-devices.ts';
import type { LoadedReceivers } from './actions/loaded-receivers.ts';
import type { ReportWriteResult } from './actions/report-files.ts';

/** Options that stand before or behind any command. */
export interface GlobalOptions extends Omit<RunRequest, 'nodes' | 'plan'> {
  readonly debug: boolean;
  /** Who asks, if it is not the person that has called this process. */
  readonly caller?: string;
}

/** All that the program is given. Nothing here touches the cluster; `connect` gives what does. */
export interface CliEnvironment {
  readonly version: string;
  readonly out: Terminal;
  readonly err: Terminal;
  /** A person at stdin and stdout who can be asked. Without one nothing ever prompts. */
  readonly interactive: boolean;
  /** Started by a timer and not by a person: then a run that waits for a person goes on waiting. */
  readonly startedByTimer: boolean;
  readonly clock: Clock;
  /** @returns the line typed, or `undefined` at the end of input */
  prompt(question: string): Promise<string | undefined>;
  /** Called on ^C instead of ending the process, until taken away. @returns takes the listener away again */
  onInterrupt(listener: () => void): () => void;
  /** Reads the config and nothing else. Never rejects because of what is in it. */
  readConfig(globals: GlobalOptions): Promise<LoadedConfig>;
  /** The receivers of the config with their secrets read; works anywhere, not only on a node. */
  loadReceivers(config: Config): Promise<LoadedReceivers>;
  /** @throws CommandRefusedError when not root */
  machineKeys(): Promise<MachineKeys>;
  /** Gets ready to work on this node. @throws CommandRefusedError when not root, not on a Proxmox VE node, or when it is too old */
  connect(globals: GlobalOptions, config: Config, need: ConnectionScope): Promise<CliActions>;
  /** @throws a Node.js system error when it cannot be read */
  readText(file: string): Promise<string>;
  /** Writes it anew, whatever was there. @throws a Node.js system error when it cannot be written */
  writeText(file: string, text: string): Promise<void>;
  /** Adds it at the end of a file, which need not be there, and touches nothing else in it. @throws a Node.js system error when it cannot be written */
  appendText(file: string, text: string): Promise<void>;
  /** The same as `writeText` for what is no text; nobody but us may read it. @throws a Node.js system error when it cannot be written */
  writeBytes(file: string, bytes: Uint8Array): Promise<void>;
  /** For the two processes behind the page in the browser. */
  readonly page: PageProcessHooks;
  /** A whole run on the simulated cluster, told to `watcher` at a pace that can be watched. */
  demo(options: DemoOptions, watcher: RunView): Promise<RunCommandOutcome>;
}

export interface PageProcessHooks {
  /** Answers browsers until nobody looks any more. */
  serve(): Promise<void>;
  /** The first line at stdin. */
  readLine(): Promise<string>;
  /** Asks Proxmox VE who owns the ticket, and what that account may do. */
  login(ticket: string, clientAddress: string, listResources: ResourceSource): Promise<LoginResult>;
}

/** `records`: what lies on this node about its runs. That can be told although Proxmox VE's own tools do not work, which is when it is asked for. */
export type ConnectionScope = 'cluster' | 'records';

export interface DemoOptions {
  readonly seed: number;
  /** How many times faster than real time; 0 is as fast as it goes. */
  readonly speed: number;
}

export interface CliActions {
  /** Its plan is of the nodes alone, from the package lists that are there. */
  check(): Promise<PlanResult>;
  /**
   * The plan is kept to compare with when it is approved.
   * @param options.nodes only these; empty means all
   * @param options.onRefresh where it is given, package lists are refreshed before the plan is made, unless no run can start anyway
   * @throws CommandRefusedError for a name that no node has
   */
  plan(options: { readonly nodes: readonly string[]; readonly onRefresh?: (machines: number) => void }): Promise<PlanResult>;
  /** Every package of the plan with what is written about it, fetched within a minute; what cannot be had says why. */
  fetchChangelogs(plan: Plan): Promise<readonly PackageChangeWithChangelog[]>;
  /** How this plan differs from the one with that digest, in one line. */
  describePlanDifference(digest: string, plan: Plan): Promise<string>;
  /** The plan with that digest, if it was made on this node and is not forgotten. */
  readSavedPlan(digest: string): Promise<Plan | undefined>;
  /** The plan that a person has approved for the timer. */
  readApproval(): Promise<PlanApproval | undefined>;
  /** @param digest without one no plan is approved any more */
  approve(digest: string | undefined): Promise<void>;
  /** When the timer starts the next run, and whether its plan was told ahead; nothing if the timer is off. */
  getNextTimerStart(): Promise<{ readonly startsMs: number; readonly isTold: boolean } | undefined>;
  /** Tells people what the timer is about to do, unless there is nothing to tell. This start is not told again. */
  announceRun(startsMs: number, coming?: { readonly run: UpcomingRun; readonly snapshot: ClusterState }): Promise<void>;
  /** The whole look of `plan`, through a shell that refuses every change. */
  observe(): Promise<PlanResult>;
  /** Begins a run or takes up the one that is not over, here and now: what the unit does. With `performDryRun` every change is refused. */
  startOrResume(options: StartRunOptions): Promise<RunCommandOutcome>;
  /** The start that waits or was refused, unless a run has begun or resumed since. */
  readLastStart(): Promise<LastStartAttempt | undefined>;
  /**
   * Starts the systemd unit that conducts, and returns once systemd has accepted it. The config file, `--debug` and the nodes
   * asked for reach the unit. @throws CommandRefusedError when systemd does not accept it
   */
  startService(request: { readonly nodes: readonly string[]; readonly plan?: string }): Promise<void>;
  /** Whether the service works now: a run whose journal says "running" may have lost whoever carried it. */
  isServiceActive(): Promise<boolean>;
  /** Those that are not over or cannot be read, and the newest; oldest first. */
  readRuns(): Promise<readonly StoredRun[]>;
  /** What is taken of every run that is kept, oldest first. Only one of them is in memory at a time. */
  mapRuns<T>(take: (run: StoredRun) => T): Promise<readonly T[]>;
  /** The whole id of the run that is named by it, by its beginning or end, or as `latest`. @throws CommandRefusedError when that is none, or several */
  findRun(name: string): Promise<string>;
  /** @param run as for `findRun` @throws CommandRefusedError when there is no such run, JournalDamagedError when it cannot be read */
  readRun(run: string): Promise<{ readonly state: RunState; readonly entries: readonly JournalEntry[] }>;
  /** Every file in the folder of the run by its name. @param run as for `findRun` @throws CommandRefusedError when there is no such run */
  readRunFiles(run: string): Promise<Readonly<Record<string, string>>>;
  /** Takes every secret that is known out of a text. */
  redact(text: string): string;
  /** The newest runs before this one, oldest first, as far as they can be read: they tell what is usual. */
  readEarlierRuns(run: string): Promise<readonly RunState[]>;
  /**
   * Follows the run that the service carries, from its first entry, by reading its journal. A service that has just been
   * started may not have begun its journal: it waits for that as long as the service works.
   */
  followRun(
    onEntry: (entry: JournalEntry, state: RunState) => void,
    signal: AbortSignal,
    onDoing?: (doing: ProgressByStep) => void,
  ): Promise<FollowResult>;
  /**
   * Has the service end the unfinished run and undo its temporary changes, and returns once that is accepted: a run that goes on ends at its next
   * safe point. Asked again, it changes nothing. @throws CommandRefusedError when systemd does not accept it
   */
  cancel(): Promise<'accepted' | 'nothing'>;
  /** Whether the service still has to cancel the run that has just paused. */
  isCancelled(): Promise<boolean>;
  /** What the run was asked for last, if it has not been resumed since. */
  readControlRequest(): Promise<{ readonly wish: 'pause' | 'cancel'; readonly by?: string } | undefined>;
  /** Asks the run that goes on to pause or stop; heard at its next step. @returns `idle` when nobody would hear it, `cancelled` when it ends anyway */
  sendControlRequest(wish: ControlRequest): Promise<'told' | 'idle' | 'cancelled'>;
  /** Leaves a word on a machine that it is to be left alone. @param node without one it is the whole cluster @throws CommandRefusedError for a name that no node has */
  hold(node: string | undefined, wish: HoldRequest): Promise<void>;
  /** What lies on that node in the files of `hold_paths`, over or not. @throws CommandRefusedError for a name that no node has */
  readHoldFiles(node: string | undefined): Promise<readonly HoldFacts[]>;
  /** Takes that word away. @throws CommandRefusedError for a name that no node has */
  unhold(node: string | undefined): Promise<void>;
  /** What is found in guests, through a shell that refuses every change. @param vmids only these; empty means all */
  guests(vmids: readonly number[]): Promise<readonly ListedGuest[]>;
  /** The devices of networks, through a shell that refuses every change. @param controller only those of this one */
  devices(controller?: string): Promise<UnifiDeviceList>;
  /** Whether a file keeps the timer from starting anything. @param atMs now if missing */
  readClusterHold(atMs?: number): Promise<ClusterHold | undefined>;
  /** The same, and which nodes are on hold now; a node that does not say so within a few seconds is told as unknown. Never throws for a silent node. */
  holds(): Promise<readonly HoldStatus[]>;
  /** The other nodes that are in the cluster now, as this one knows them. */
  listOtherNodes(): Promise<readonly { readonly name: string; readonly address: string }[]>;
  /** Lists every node and guest, without contacting another node. */
  listResources(): Promise<ClusterResources>;
  /** Lets what is still to be told go out; the last thing a process that carried a run does. */
  flushListeners(): Promise<void>;
  /** Looks at the nodes. @returns figures in Prometheus' text format */
  metrics(): Promise<string>;
  /** The same for the textfile collector. @returns the file, or nothing where nobody wants it */
  writeMetrics(): Promise<string | undefined>;
  /** Answers scrapes until this process is asked to stop. @throws CommandRefusedError when it cannot listen there */
  listen(address: string, onReady: (address: string) => void): Promise<void>;
  /** Whether the page in the browser is on here. */
  page(): Promise<PageStatus>;
  /** Idempotent. @throws CommandRefusedError when it does not answer then */
  turnPageOn(): Promise<PageStatus>;
  turnPageOff(): Promise<void>;
  /** For `systemctl status`; nothing happens outside a service. */
  setServiceStatus(text: string): void;
}

export interface PageStatus {
  /** `broken`: it is meant to be on, and nothing listens. */
  readonly state: 'on' | 'off' | 'broken';
  /** Where people open it. */
  readonly address: string;
  /** Why it does not answer there, although it does on the node itself. */
  readonly silence?: string;
  /** What lets it through the firewall of Proxmox VE, if that is on. */
  readonly rule?: string;
}

export interface PlanResult {
  readonly snapshot: ClusterState;
  readonly findings: readonly Finding[];
  readonly plan: Plan;
}

export interface StartRunOptions {
  readonly nodes: readonly string[];
  readonly trigger: RunTrigger;
  readonly dryRun: boolean;
  /** Called when the timer begins to wait for blockers to pass, and when they change. */
  readonly onWait?: (findings: readonly Finding[], remainingMs: number) => void;
  /** The first look, told before a run exists; not called when a run is taken up. */
  readonly onFindings: (findings: readonly Finding[]) => void;
  readonly onEvent: (entry: JournalEntry, state: RunState) => void;
  /** The report was written into the run's folder, or could not be; not called where there was no run, or it goes on after a reboot. */
  readonly onReport?: (written: ReportWriteResult) => void;
}

/** How a run ended for the process that carried it, or why there was none. */
export type RunCommandOutcome =
  | Conducted
  | { readonly kind: 'nothing-to-do'; readonly findings: readonly Finding[]; readonly plan: Plan }
  /** @property refused the first change that was not made: command and host */
  | { readonly kind: 'dry-run'; readonly findings: readonly Finding[]; readonly plan: Plan; readonly refused: string };

export type StoredRun =
  | { readonly kind: 'read'; readonly state: RunState }
  /** `before`: what its lines before the damage add up to. */
  | { readonly kind: 'damaged'; readonly run: string; readonly detail: string; readonly before?: RunState };

export type FollowResult =
  /** The service has ended; the state is the last one. `running` means that it ended without a word. */
  | { readonly kind: 'ended'; readonly state: RunState }
  /** The service ended before it began a run: nothing to do, blocked, busy. @property log its last lines @property exit its own exit code */
  | { readonly kind: 'no-run'; readonly log: readonly string[]; readonly exit: number }
  /** Nothing is being carried. */
  | { readonly kind: 'idle' }
  | { readonly kind: 'interrupted' };
