/** What commands need of the world. `main.ts` fills it with the real thing, tests with a few lines. */
import type { LoadedConfig } from '../config/load.ts';
import type { Config } from '../config/schema.ts';
import type { ClusterResources } from '../model/cluster-resources.ts';
import type { Trigger } from '../gates/admission.ts';
import type { DoingNow } from '../model/doing.ts';
import type { Entry } from '../model/event.ts';
import type { Finding } from '../model/finding.ts';
import type { ClusterHold, HoldNow, HoldWish } from '../model/hold.ts';
import type { ListedGuest } from '../model/guest.ts';
import type { HoldFacts } from '../model/node.ts';
import type { ChangeWithLog } from '../model/plan-changes.ts';
import type { Plan } from '../model/plan.ts';
import type { Snapshot } from '../model/snapshot.ts';
import type { Login, ResourceSource } from '../page/login.ts';
import type { Clock } from '../ports/clock.ts';
import type { MachineKeys } from '../ports/machine-keys.ts';
import type { ComingRun } from '../report/coming-run.ts';
import type { Watcher } from '../report/live.ts';
import type { Terminal } from '../report/terminal.ts';
import type { Approval } from '../run/approval.ts';
import type { Outcome as Conducted } from '../run/carry-out.ts';
import type { Wish } from '../run/control.ts';
import type { LastStart } from '../run/last-start.ts';
import type { Request } from '../run/request.ts';
import type { RunState } from '../run/state.ts';
import type { DeviceList } from '../stages/unifi/list.ts';
import type { Telling } from './ready-receivers.ts';
import type { Written } from './written-report.ts';

/** Options that stand before or behind any command. */
export interface Globals extends Omit<Request, 'nodes' | 'plan'> {
  readonly debug: boolean;
  /** Who asks, if it is not the person that has called this process. */
  readonly caller?: string;
}

/** All that the program is given. Nothing here touches the cluster; `connect` gives what does. */
export interface Entrance {
  readonly version: string;
  readonly out: Terminal;
  readonly err: Terminal;
  /** A person at stdin and stdout who can be asked. Without one nothing ever prompts. */
  readonly interactive: boolean;
  /** Started by a timer and not by a person: then a run that waits for a person goes on waiting. */
  readonly startedByTimer: boolean;
  readonly clock: Clock;
  /** @returns the line typed, or `undefined` at the end of input */
  ask(question: string): Promise<string | undefined>;
  /** Called on ^C instead of ending the process, until taken away. @returns takes the listener away again */
  onInterrupt(listener: () => void): () => void;
  /** Reads the config and nothing else. Never rejects because of what is in it. */
  readConfig(globals: Globals): Promise<LoadedConfig>;
  /** The receivers of the config with their secrets read; works anywhere, not only on a node. */
  receivers(config: Config): Promise<Telling>;
  /** @throws Refused when not root */
  machineKeys(): Promise<MachineKeys>;
  /** Gets ready to work on this node. @throws Refused when not root, not on a Proxmox VE node, or when it is too old */
  connect(globals: Globals, config: Config, need: Need): Promise<Actions>;
  /** @throws a Node.js system error when it cannot be read */
  readText(file: string): Promise<string>;
  /** Writes it anew, whatever was there. @throws a Node.js system error when it cannot be written */
  writeText(file: string, text: string): Promise<void>;
  /** Adds it at the end of a file, which need not be there, and touches nothing else in it. @throws a Node.js system error when it cannot be written */
  addText(file: string, text: string): Promise<void>;
  /** The same as `writeText` for what is no text; nobody but us may read it. @throws a Node.js system error when it cannot be written */
  writeBytes(file: string, bytes: Uint8Array): Promise<void>;
  /** For the two processes behind the page in the browser. */
  readonly page: PageEdge;
  /** A whole run on the simulated cluster, told to `watcher` at a pace that can be watched. */
  demo(options: DemoOptions, watcher: Watcher): Promise<Outcome>;
}

export interface PageEdge {
  /** Answers browsers until nobody looks any more. */
  serve(): Promise<void>;
  /** The first line at stdin. */
  readLine(): Promise<string>;
  /** Asks Proxmox VE who owns the ticket, and what that account may do. */
  login(ticket: string, clientAddress: string, listResources: ResourceSource): Promise<Login>;
}

/** `records`: what lies on this node about its runs. That can be told although Proxmox VE's own tools do not work, which is when it is asked for. */
export type Need = 'cluster' | 'records';

export interface DemoOptions {
  readonly seed: number;
  /** How many times faster than real time; 0 is as fast as it goes. */
  readonly speed: number;
}

export interface Actions {
  /** Its plan is of the nodes alone, from the package lists that are there. */
  check(): Promise<Planned>;
  /**
   * The plan is kept to compare with when it is approved.
   * @param options.nodes only these; empty means all
   * @param options.onRefresh where it is given, package lists are refreshed before the plan is made, unless no run can start anyway
   * @throws Refused for a name that no node has
   */
  plan(options: { readonly nodes: readonly string[]; readonly onRefresh?: (machines: number) => void }): Promise<Planned>;
  /** Every package of the plan with what is written about it, fetched within a minute; what cannot be had says why. */
  changelogs(plan: Plan): Promise<readonly ChangeWithLog[]>;
  /** How this plan differs from the one with that digest, in one line. */
  differenceFrom(digest: string, plan: Plan): Promise<string>;
  /** The plan with that digest, if it was made on this node and is not forgotten. */
  keptPlan(digest: string): Promise<Plan | undefined>;
  /** The plan that a person has approved for the timer. */
  approval(): Promise<Approval | undefined>;
  /** @param digest without one no plan is approved any more */
  approve(digest: string | undefined): Promise<void>;
  /** When the timer starts the next run, and whether its plan was told ahead; nothing if the timer is off. */
  nextStart(): Promise<{ readonly startsMs: number; readonly isTold: boolean } | undefined>;
  /** Tells people what the timer is about to do, unless there is nothing to tell. This start is not told again. */
  tellAhead(startsMs: number, coming?: { readonly run: ComingRun; readonly snapshot: Snapshot }): Promise<void>;
  /** The whole look of `plan`, through a shell that refuses every change. */
  observe(): Promise<Planned>;
  /** Begins a run or takes up the one that is not over, here and now: what the unit does. With `dryRun` every change is refused. */
  startOrResume(options: RunOptions): Promise<Outcome>;
  /** The start that waits or was refused, unless a run has begun or resumed since. */
  lastStart(): Promise<LastStart | undefined>;
  /**
   * Starts the systemd unit that conducts, and returns once systemd has accepted it. The config file, `--debug` and the nodes
   * asked for reach the unit. @throws Refused when systemd does not accept it
   */
  startService(request: { readonly nodes: readonly string[]; readonly plan?: string }): Promise<void>;
  /** Whether the service works now: a run whose journal says "running" may have lost whoever carried it. */
  isCarried(): Promise<boolean>;
  /** Those that are not over or cannot be read, and the newest; oldest first. */
  readRuns(): Promise<readonly StoredRun[]>;
  /** What is taken of every run that is kept, oldest first. Only one of them is in memory at a time. */
  ofEveryRun<T>(take: (run: StoredRun) => T): Promise<readonly T[]>;
  /** The whole id of the run that is named by it, by its beginning or end, or as `latest`. @throws Refused when that is none, or several */
  findRun(name: string): Promise<string>;
  /** @param run as for `findRun` @throws Refused when there is no such run, JournalDamaged when it cannot be read */
  readRun(run: string): Promise<{ readonly state: RunState; readonly entries: readonly Entry[] }>;
  /** Every file in the folder of the run by its name. @param run as for `findRun` @throws Refused when there is no such run */
  readFolder(run: string): Promise<Readonly<Record<string, string>>>;
  /** Takes every secret that is known out of a text. */
  redact(text: string): string;
  /** The newest runs before this one, oldest first, as far as they can be read: they tell what is usual. */
  readEarlier(run: string): Promise<readonly RunState[]>;
  /**
   * Follows the run that the service carries, from its first entry, by reading its journal. A service that has just been
   * started may not have begun its journal: it waits for that as long as the service works.
   */
  followRun(onEntry: (entry: Entry, state: RunState) => void, signal: AbortSignal, onDoing?: (doing: DoingNow) => void): Promise<Followed>;
  /**
   * Has the service end the unfinished run and undo its temporary changes, and returns once that is accepted: a run that goes on ends at its next
   * safe point. Asked again, it changes nothing. @throws Refused when systemd does not accept it
   */
  cancel(): Promise<'accepted' | 'nothing'>;
  /** Whether the service still has to cancel the run that has just paused. */
  isCancelled(): Promise<boolean>;
  /** What the run was asked for last, if it has not been resumed since. */
  asked(): Promise<{ readonly wish: 'pause' | 'cancel'; readonly by?: string } | undefined>;
  /** Asks the run that goes on to pause or stop; heard at its next step. @returns `idle` when nobody would hear it, `cancelled` when it ends anyway */
  tellRun(wish: Wish): Promise<'told' | 'idle' | 'cancelled'>;
  /** Leaves a word on a machine that it is to be left alone. @param node without one it is the whole cluster @throws Refused for a name that no node has */
  hold(node: string | undefined, wish: HoldWish): Promise<void>;
  /** What lies on that node in the files of `hold_paths`, over or not. @throws Refused for a name that no node has */
  holdFiles(node: string | undefined): Promise<readonly HoldFacts[]>;
  /** Takes that word away. @throws Refused for a name that no node has */
  unhold(node: string | undefined): Promise<void>;
  /** What is found in guests, through a shell that refuses every change. @param vmids only these; empty means all */
  guests(vmids: readonly number[]): Promise<readonly ListedGuest[]>;
  /** The devices of networks, through a shell that refuses every change. @param controller only those of this one */
  devices(controller?: string): Promise<DeviceList>;
  /** Whether a file keeps the timer from starting anything. @param atMs now if missing */
  clusterHold(atMs?: number): Promise<ClusterHold | undefined>;
  /** The same, and which nodes are on hold now; a node that does not say so within a few seconds is told as unknown. Never throws for a silent node. */
  holds(): Promise<readonly HoldNow[]>;
  /** The other nodes that are in the cluster now, as this one knows them. */
  otherNodes(): Promise<readonly { readonly name: string; readonly address: string }[]>;
  /** Lists every node and guest, without contacting another node. */
  listResources(): Promise<ClusterResources>;
  /** Lets what is still to be told go out; the last thing a process that carried a run does. */
  settled(): Promise<void>;
  /** Looks at the nodes. @returns figures in Prometheus' text format */
  metrics(): Promise<string>;
  /** The same for the textfile collector. @returns the file, or nothing where nobody wants it */
  writeMetrics(): Promise<string | undefined>;
  /** Answers scrapes until this process is asked to stop. @throws Refused when it cannot listen there */
  listen(address: string, onReady: (address: string) => void): Promise<void>;
  /** Whether the page in the browser is on here. */
  page(): Promise<PageFacts>;
  /** Idempotent. @throws Refused when it does not answer then */
  turnPageOn(): Promise<PageFacts>;
  turnPageOff(): Promise<void>;
  /** For `systemctl status`; nothing happens outside a service. */
  tellStatus(text: string): void;
}

export interface PageFacts {
  /** `broken`: it is meant to be on, and nothing listens. */
  readonly state: 'on' | 'off' | 'broken';
  /** Where people open it. */
  readonly address: string;
  /** Why it does not answer there, although it does on the node itself. */
  readonly silence?: string;
  /** What lets it through the firewall of Proxmox VE, if that is on. */
  readonly rule?: string;
}

export interface Planned {
  readonly snapshot: Snapshot;
  readonly findings: readonly Finding[];
  readonly plan: Plan;
}

export interface RunOptions {
  readonly nodes: readonly string[];
  readonly trigger: Trigger;
  readonly dryRun: boolean;
  /** Called when the timer begins to wait for blockers to pass, and when they change. */
  readonly onWait?: (findings: readonly Finding[], remainingMs: number) => void;
  /** The first look, told before a run exists; not called when a run is taken up. */
  readonly onFindings: (findings: readonly Finding[]) => void;
  readonly onEvent: (entry: Entry, state: RunState) => void;
  /** The report was written into the run's folder, or could not be; not called where there was no run, or it goes on after a reboot. */
  readonly onReport?: (written: Written) => void;
}

/** How a run ended for the process that carried it, or why there was none. */
export type Outcome =
  | Conducted
  | { readonly kind: 'nothing-to-do'; readonly findings: readonly Finding[]; readonly plan: Plan }
  /** @property refused the first change that was not made: command and host */
  | { readonly kind: 'dry-run'; readonly findings: readonly Finding[]; readonly plan: Plan; readonly refused: string };

export type StoredRun =
  | { readonly kind: 'read'; readonly state: RunState }
  /** `before`: what its lines before the damage add up to. */
  | { readonly kind: 'damaged'; readonly run: string; readonly detail: string; readonly before?: RunState };

export type Followed =
  /** The service has ended; the state is the last one. `running` means that it ended without a word. */
  | { readonly kind: 'ended'; readonly state: RunState }
  /** The service ended before it began a run: nothing to do, blocked, busy. @property log its last lines @property exit its own exit code */
  | { readonly kind: 'no-run'; readonly log: readonly string[]; readonly exit: number }
  /** Nothing is being carried. */
  | { readonly kind: 'idle' }
  | { readonly kind: 'interrupted' };
