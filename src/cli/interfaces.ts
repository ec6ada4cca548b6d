/** Declares what the commands need from the outside world. `main.ts` supplies the real implementations, and tests supply fakes. */
import type { LoadedConfig } from '../config/load.ts';
import type { MachineCount } from './output/machine-count.ts';
import type { Config } from '../config/schema.ts';
import type { ClusterResources } from '../model/cluster/cluster-resources.ts';
import type { RunTrigger, StoredPlanApproval } from '../gates/admission/admission.ts';
import type { ProgressByStep } from '../model/run/progress.ts';
import type { JournalEntry } from '../model/run/event.ts';
import type { Inventory } from '../model/inventory/inventory.ts';
import type { QueryResult } from '../model/query-result.ts';
import type { GuestReleaseAssessment } from '../stages/guests/release-upgrade/assess.ts';
import type { ReleaseAssessment } from '../stages/pve/release-upgrade/assess.ts';
import type { MissedStart, ScheduleStatus } from '../model/schedules/schedule-status.ts';
import type { Finding } from '../model/run/finding.ts';
import type { ClusterHold, HoldStatus, HoldRequest } from '../model/holds-and-freezes/holds-and-freezes.ts';
import type { GuestListRow } from '../model/guests/guest.ts';
import type { HoldFileContents } from '../model/cluster/node.ts';
import type { PackageChangeWithChangelog } from '../model/plan/package-changes.ts';
import type { PlanningRecord } from '../model/plan/planning-record.ts';
import type { Plan } from '../model/plan/plan.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { LoginResult, ClusterResourceLoader } from '../web/auth/login.ts';
import type { ScheduleSummary } from '../web/status-api/schedule-summary.ts';
import type { Clock } from '../ports/clock.ts';
import type { MachineTrustStore } from '../ports/machine-keys.ts';
import type { ServiceInstaller } from '../ports/service-installer.ts';
import type { RunTimer } from '../ports/timer.ts';
import type { ReceiverTest } from '../model/notifications/receiver-health.ts';
import type { UpcomingRun } from '../notifications/upcoming-run-message.ts';
import type { RunView } from './output/live-view.ts';
import type { Terminal } from '../report/terminal/terminal.ts';
import type { PlanApproval } from '../engine/approval/approval.ts';
import type { RunExecutionResult as Conducted } from '../engine/run-execution/execute-run.ts';
import type { ControlRequest } from '../engine/requests/control-requests.ts';
import type { LastRunStartAttempt } from '../engine/stored-runs/last-start.ts';
import type { CheckRecording } from '../report/bundle/check/check-bundle.ts';
import type { RunRequest } from '../engine/service-options/run-request.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import type { UnifiDeviceList } from '../stages/unifi/list-devices.ts';
import type { NotificationReceiverSet } from './actions/notifications/loaded-receivers.ts';
import type { ReportWriteResult } from './actions/report-files.ts';
import type { Shell } from '../ports/shell.ts';
import type { OrphanedDrain, OrphanedDrainRemains } from '../model/run/orphaned-drain.ts';
import type { RemainingWait } from '../gates/failure-limits/remaining-wait.ts';
import type { Rejection } from '../model/rejected-versions/rejection.ts';
import type { PackageVersionsByMachine } from '../model/rejected-versions/rejection-request.ts';
import type { RollbackRequest } from '../model/run/rollback.ts';
import type { CompletedListRefresh } from '../model/run/list-refresh.ts';
import type { DismissalNote, DismissalRecord } from '../model/records/dismissal.ts';
import type { DismissalResult } from '../report/status/dismissal-text.ts';
import type { MachineProblem } from '../model/records/open-problems.ts';
import type { MachineRecord } from '../model/records/machine-record.ts';
import type { ConfigFileText } from './config-suggest/addition.ts';
import type { SetupActions } from './setup/setup-actions.ts';
import type { SiteSurvey } from './config-suggest/site-survey.ts';
import type { ConfigSuggestion } from './config-suggest/suggest-config.ts';
import type { RebootReadiness } from '../stages/pve/preflight-checks/reboot-readiness.ts';
import type { NodeLimit } from '../model/run/node-limit.ts';
import type { NextAttempt } from '../engine/schedules/next-attempt.ts';
import type { GuestRollbackRequest } from '../model/run/guest-rollback.ts';
import type { PlannedGuestRollback } from '../engine/start-and-resume/begin-guest-rollback.ts';
import type { NodeProbe } from '../engine/paused-runs/returned-node.ts';
import type { MachineList } from '../engine/targets/machine-names.ts';
import type { PatchingExplanation } from './actions/explain-patching.ts';
import type { changeScheduleHolds, ScheduleHold } from '../model/holds-and-freezes/schedule-hold.ts';
import type { SaveDeletion } from '../inventory/saves/delete-saves.ts';
import type { ListedSave } from '../inventory/saves/list-saves.ts';

/** These options apply to the whole invocation, whichever command is run. */
export interface GlobalCliOptions extends Omit<RunRequest, 'nodes' | 'plan' | 'ignoreWindows' | 'rollback' | 'guestRollback'> {
  readonly debug: boolean;
  /** Names the user on whose behalf this process acts, if that is not the user who started it. */
  readonly caller?: string;
}

/**
 * Provides everything that the CLI needs from its process, such as the terminal, the clock and files. The cluster is accessed only through
 * the object that `connect` returns.
 */
export interface CliEnvironment {
  readonly version: string;
  readonly out: Terminal;
  readonly err: Terminal;
  /** True if both stdin and stdout are terminals. The CLI never prompts otherwise. */
  readonly interactive: boolean;
  /** True if a systemd timer started this process. The timer never resumes a run that is waiting for the operator. */
  readonly startedByTimer: boolean | 'possibly';
  readonly clock: Clock;
  /** Work that takes longer than this is reported. It is missing if nobody waits for this process, as in the hourly update of the metrics. */
  readonly progressDelayMs?: number;
  /** Prints a question and returns the line that the user types, or `undefined` at the end of input. */
  prompt(question: string): Promise<string | undefined>;
  /**
   * Calls `listener` on Ctrl-C instead of ending the process.
   *
   * @returns A function that removes the listener.
   */
  onInterrupt(listener: () => void): () => void;
  /** Reads the configuration file. Invalid content is returned as a list of problems, not thrown. */
  readConfig(globals: GlobalCliOptions): Promise<LoadedConfig>;
  /** Reads the secrets of the configured receivers. This also works on a machine that is not a Proxmox VE node. */
  loadReceivers(config: Config): Promise<NotificationReceiverSet>;
  /**
   * Opens the store of SSH keys and trusted certificates.
   *
   * @throws CommandRefusedError if the user is not root.
   */
  machineKeys(): Promise<MachineTrustStore>;
  /**
   * Connects to the local node.
   *
   * @throws CommandRefusedError if the user is not root, or if Proxmox VE is missing or too old.
   */
  connect(globals: GlobalCliOptions, config: Config, scope: CliRequiredAccess): Promise<CliActions>;
  /** Gives access to `proxroll.timer`. It is missing if this machine does not run systemd. */
  readonly openTimer?: () => Promise<RunTimer>;
  /** Gives access to the installation of the systemd units. It is missing if the user is not root. */
  readonly openServiceInstaller?: () => Promise<ServiceInstaller>;
  /** Runs commands on this machine as the invoking user. This also works on a machine that is not a Proxmox VE node. */
  openLocalShell(): Promise<Shell>;
  /** Reads a text file, and rejects with a Node.js system error if that fails. */
  readText(file: string): Promise<string>;
  /** Creates or overwrites a text file, and rejects with a Node.js system error if that fails. */
  writeText(file: string, text: string): Promise<void>;
  /** Appends to a text file, creating it if necessary. Rejects with a Node.js system error if that fails. */
  appendText(file: string, text: string): Promise<void>;
  /**
   * Replaces a file's bytes in one step, or creates it with this mode. It is missing in the demo.
   *
   * @param change - Gets no bytes if the file does not exist.
   */
  readonly rewriteFile?: (file: string, change: (bytes: Uint8Array) => Uint8Array, mode?: number) => Promise<void>;
  /** Converts the files that an upgrade of proxroll has left, and returns their names. */
  upgradeInstallation?(globals: GlobalCliOptions): Promise<readonly string[]>;
  /** Writes a binary file that only its owner can read. Rejects with a Node.js system error if that fails. */
  writeBytes(file: string, bytes: Uint8Array): Promise<void>;
  /** Hooks for the two web UI processes: the web server, and the root helper that performs the requested actions. */
  readonly page: WebUiProcessDependencies;
  /** Performs a whole run on a simulated cluster and displays it in the `watcher` view, slowly enough for a person to follow. */
  demo(options: DemoOptions, watcher: RunView): Promise<RunCommandOutcome>;
}

export interface WebUiProcessDependencies {
  /** Serves the web page until no browser has used it for a while. */
  serve(): Promise<void>;
  /** Serves the web UI for a simulated cluster on the loopback address. */
  serveDemo(options: DemoOptions): Promise<{ readonly url: string; close(): Promise<void> }>;
  /** Reads the first line of stdin. */
  readLine(): Promise<string>;
  /** Asks Proxmox VE who owns the ticket, and what that account may do. */
  login(ticket: string, clientAddress: string, listResources: ClusterResourceLoader): Promise<LoginResult>;
}

/**
 * Says what a CLI command needs access to. With `cluster`, the Proxmox VE tools must work. With `records`, only the files that runs have
 * saved on this node are needed, so the command still works if a failed upgrade has broken those tools.
 * With `nothing`, it works even without any saved run.
 */
export type CliRequiredAccess = 'cluster' | 'records' | 'records-without-secrets' | 'nothing';

export interface DemoOptions {
  readonly seed: number;
  /** The simulation runs this many times faster than real time. With 0 it runs as fast as possible. */
  readonly speed: number;
}

export interface CliActions extends SetupActions {
  /** Runs the preflight checks. The plan covers the targets, or else only the nodes. The package lists are not refreshed first. */
  check(): Promise<PlanResult>;
  /** Adds what would prevent a later reboot to the result of `check`. Returns `undefined` if there is nothing to predict. */
  checkReboots(checked: PlanResult): Promise<RebootReadiness | undefined>;
  /** Runs the checks of the nodes, and returns their commands with the unfiltered answers. */
  recordCheck(): Promise<CheckRecording>;
  /** Checks whether the cluster is ready for the next major release, and lists the commands for the upgrade. */
  checkRelease(): Promise<ReleaseAssessment>;
  /** Checks whether one guest is ready for the next Debian release, and lists the commands for the upgrade. */
  checkGuestRelease(target: string): Promise<GuestReleaseAssessment>;
  /**
   * Builds a plan and saves it, so that it can be approved and compared later. The maintenance windows are not checked, because the
   * plan may be executed at another time.
   *
   * @param options.nodes Limits the plan to these nodes. An empty list means all nodes.
   * @param options.onRefresh If given, package lists are refreshed first, unless a finding already blocks the run.
   * @throws CommandRefusedError if a node does not exist, or a target cannot be used.
   */
  plan(options: {
    readonly nodes: readonly string[];
    /** The schedule whose targets and settings apply. The default is the one on the command line. */
    readonly schedule?: string | undefined;
    /** The default is the targets on the command line. */
    readonly targets?: readonly string[] | undefined;
    /** Who would start the run, which decides whether new kernels wait. The default is an operator. */
    readonly trigger?: RunTrigger;
    /** Plans only the approved versions if that trigger keeps to an approval. */
    readonly asApproved?: boolean;
    /** Leaves out the work that is blocked, as the timer does. */
    readonly skipsBlockedWork?: boolean;
    /** The machines that a retry leaves out. */
    readonly completedMachines?: readonly string[] | undefined;
    /** The time until that start. */
    readonly aheadMs?: number;
    /** Inspects no guest or other machine but the one with this name. */
    readonly about?: string | undefined;
    readonly onRefresh?: (machines: number) => void;
    /** If given, package lists of the last hour are not refreshed again. */
    readonly onReuse?: (reused: readonly CompletedListRefresh[]) => void;
  }): Promise<PlanResult>;
  /**
   * Fetches the changelog of every package in the plan, and gives up after a minute. If a changelog could not be fetched, the package's
   * entry says why.
   */
  fetchChangelogs(plan: Plan): Promise<readonly PackageChangeWithChangelog[]>;
  /** Describes in one line how `plan` differs from the saved plan with this digest. */
  describePlanDifference(digest: string, plan: Plan): Promise<string>;
  /** Returns the plan with this digest, if it was made on this node and is still saved. */
  readSavedPlan(digest: string): Promise<Plan | undefined>;
  /** Returns the stored approval of a plan for the timer, if there is one. */
  readApproval(schedule?: string): Promise<PlanApproval | undefined>;
  /** Returns that approval as the admission gate reads it, with the plan that was approved. */
  readApprovedPlan(schedule?: string): Promise<StoredPlanApproval | undefined>;
  /** Returns the targets to which the approved plan limits the next scheduled run, if it does. */
  readApprovedTargets(schedule?: string): Promise<readonly string[] | undefined>;
  /** Approves the plan with this digest for the timer. */
  approve(digest: string, reason?: string, schedule?: string): Promise<void>;
  /** Withdraws the approval of this schedule, or of all, and returns the schedules that had one. */
  withdrawApprovals(schedule?: string): Promise<readonly string[]>;
  /** Returns when the timer starts the next run, which may be a retry, or `undefined` if the timer is off. */
  getNextTimerStart(): Promise<{ readonly startsMs: number } | undefined>;
  /** Returns `undefined` if the configuration has no named schedules, unless its only schedule is asked for and in use. */
  readSchedules(options?: { readonly includesOnlySchedule?: boolean }): Promise<readonly ScheduleStatus[] | undefined>;
  /** Returns when the timer next tries this schedule, if that is known. */
  readNextAttempt(schedule: string, notBeforeMs?: number): Promise<NextAttempt | undefined>;
  /** Has the service report a start that was lost, and arrange its retry. */
  watchForLostStarts(): Promise<void>;
  wasRunAnnounced(schedule: string, startsMs: number, isRetry?: boolean): Promise<boolean>;
  /**
   * Sends a notification with the plan of the upcoming run, if `upcoming` is given. Also records that the run scheduled for `startsMs` has
   * been announced.
   */
  announceRun(
    schedule: string,
    startsMs: number,
    upcoming?: { readonly run: UpcomingRun; readonly cluster: ClusterState },
  ): Promise<boolean>;
  /** Discovers the cluster and builds a plan like the `plan` method, but through a read-only shell. */
  observe(): Promise<PlanResult & { readonly record: PlanningRecord }>;
  /** Starts a run in this process, or resumes the unfinished one. The systemd service calls this, and so does a dry run. */
  startOrResume(options: StartRunOptions): Promise<RunCommandOutcome>;
  /** Records that a signal has killed the service. The receivers are notified unless the run simply resumes. */
  reportKilledService(signal: string, onEvent: StartRunOptions['onEvent']): Promise<void>;
  /**
   * Returns the last attempt to start a run, if that attempt is still waiting or was refused. Returns `undefined` if a run has started or
   * resumed since then.
   */
  readLastStart(schedule?: string): Promise<LastRunStartAttempt | undefined>;
  /** Has systemd start the service again if a schedule is due, and returns the names of those that are waiting. */
  requestNextScheduleTurn(latest?: Config): Promise<readonly string[]>;
  /**
   * Starts `proxroll.service` and returns once systemd has accepted the job. The configuration file, `--debug` and the selected
   * nodes are passed on to the service.
   *
   * @param request.undrain The drained node to return to service.
   * @param request.reason The reason that a new run records.
   * @param request.refreshed The refreshes that a new run need not repeat.
   * @throws CommandRefusedError if systemd rejects the start, or if a node is drained and `undrain` does not name it.
   */
  startService(
    request: Pick<RunRequest, 'nodes' | 'plan' | 'ignoreWindows' | 'rollback' | 'guestRollback'> & {
      readonly undrain?: string;
      /** The unfinished run to continue. */
      readonly run?: string;
      readonly reason?: string;
    } & Pick<PlanResult, 'refreshed'>,
  ): Promise<void>;
  /** Returns true if this unfinished run keeps the command's new run from beginning. */
  isHeldUpBy(state: RunState, schedule: string | undefined, by: RunTrigger['kind']): boolean;
  /** Plans a rollback without changing anything, or returns the finding that refuses it. */
  planRollback(request: RollbackRequest): Promise<PlanResult | Finding>;
  planGuestRollback(request: GuestRollbackRequest): Promise<PlannedGuestRollback | Finding>;
  /** Reads the cluster, for the names of its nodes, guests and other machines. */
  listMachines(): Promise<MachineList>;
  /** Reads only the cluster's members. The list is empty if they are unknown. */
  listNodeNames(): Promise<readonly string[]>;
  /** Inspects the machines that a name means. The result is unknown if the cluster cannot be read. */
  explainPatching(word: string): Promise<QueryResult<PatchingExplanation>>;
  /**
   * Checks whether `proxroll.service` is active. The run's journal cannot answer this, because it still says "running" after the process
   * has died.
   */
  isServiceActive(): Promise<boolean>;
  /** Returns when the service was last started, rounded down to a second, or `undefined` if systemd does not say. */
  readServiceStartMs(): Promise<number | undefined>;
  /** Returns the newest run and every unfinished or damaged one, oldest first. */
  readRuns(): Promise<readonly StoredRun[]>;
  /** Asks the node for whose silence the run has paused, and returns the run with a pause that says what is true now. */
  recheckSilentNode(state: RunState, probe: NodeProbe): Promise<RunState>;
  /**
   * Applies `transform` to every saved run, oldest first. Only one run is in memory at a time.
   *
   * @param cacheName - Keeps the results for old runs under this name. They must be JSON, and depend only on the run and the time zone.
   */
  mapRuns<T>(transform: (run: StoredRun) => T, cacheName?: string): Promise<readonly T[]>;
  /**
   * Resolves a run id, its prefix or suffix, or `latest` to the full id.
   *
   * @throws CommandRefusedError if no run or several runs match.
   */
  findRun(name: string): Promise<string>;
  /**
   * Reads the journal of a run. The run may be given as its id, a prefix or suffix of the id, or `latest`.
   *
   * @throws if the run does not exist, or if its journal is damaged.
   */
  readRun(run: string): Promise<{ readonly state: RunState; readonly entries: readonly JournalEntry[] }>;
  /**
   * Returns the content of every file in a run's folder, by file name.
   *
   * @throws CommandRefusedError if the run does not exist.
   */
  readRunFiles(run: string): Promise<Readonly<Record<string, string>>>;
  /** Removes every known secret from a text. */
  redact(text: string): string;
  /** Returns the latest readable runs before this one, oldest first. Time estimates are based on them. */
  readEarlierRuns(run: string): Promise<readonly RunState[]>;
  /** Returns the time until which `keep_runs` and `keep_days` may have deleted runs with work. */
  readRunsDeletedUntilMs(): Promise<number | undefined>;
  /**
   * Reads the journal of the service's run from the first entry on, and reports each new entry. If the service has just started and has no
   * journal yet, this method waits for the journal as long as the service is active.
   */
  followRun(
    onEntry: (entry: JournalEntry, state: RunState) => void,
    signal: AbortSignal,
    onDoing?: (doing: ProgressByStep) => void,
  ): Promise<FollowRunResult>;
  /**
   * Asks the service to end the unfinished run and revert its temporary changes, and returns once the request is accepted. An
   * active run ends at its next safe point. Repeating the request has no further effect.
   *
   * @throws CommandRefusedError if systemd rejects the start of the service.
   */
  cancel(onDroppedStart?: (start: MissedStart) => void, run?: string): Promise<'accepted' | 'nothing'>;
  /** Checks whether a cancel request is pending for the run that has just paused. */
  isCancelled(): Promise<boolean>;
  /** Returns the last pause or cancel request, unless the run has been resumed since. */
  readControlRequest(): Promise<{ readonly wish: 'pause' | 'cancel'; readonly by?: string } | undefined>;
  /**
   * Asks the active run to pause or stop. The run reads the request before its next step.
   *
   * @returns `paused` if the run was waiting for its window, otherwise `idle` if the service is not active, and
   * `cancelled` if the run is already being cancelled.
   */
  sendControlRequest(wish: ControlRequest): Promise<'delivered' | 'paused' | 'idle' | 'cancelled'>;
  /**
   * Writes the hold file of a node, or of the whole cluster if `node` is undefined.
   *
   * @throws CommandRefusedError if the node does not exist.
   */
  hold(node: string | undefined, wish: HoldRequest): Promise<void>;
  /**
   * Reads the hold files of a node or of the cluster, including expired ones.
   *
   * @throws CommandRefusedError if the node does not exist.
   */
  readHoldFiles(node: string | undefined): Promise<readonly HoldFileContents[]>;
  /**
   * Releases the hold that is in force or, if there is none, those that begin later.
   *
   * @throws CommandRefusedError if the node does not exist.
   */
  unhold(node: string | undefined): Promise<void>;
  /** Adds a hold to a schedule, or releases the one in force or else all planned ones. */
  changeScheduleHold(name: string, change: ScheduleHold | 'release'): Promise<ReturnType<typeof changeScheduleHolds>>;
  /** Lists the machines that runs would patch now, each with the named schedules that include it. */
  listScheduledMachines(): Promise<QueryResult<readonly { readonly title: string; readonly schedules: readonly string[] }[]>>;
  /** @throws CommandRefusedError if the list is damaged or cannot be read. */
  listRejections(): Promise<readonly Rejection[]>;
  /**
   * Finds the versions of a package on the machines to which a rejection would apply.
   *
   * @throws CommandRefusedError if the rejection is for a machine that proxroll does not patch.
   */
  surveyVersions(request: Pick<Rejection, 'package' | 'version' | 'machine'>): Promise<PackageVersionsByMachine>;
  /**
   * Returns a machine's name as rejections store it, which is the VMID for a guest.
   *
   * @throws CommandRefusedError if several guests have that name.
   */
  resolveRejectedMachine(name: string): Promise<string>;
  /** Stores a rejection and returns it, unless it exists already. */
  reject(request: Pick<Rejection, 'package' | 'version' | 'machine' | 'reason'>): Promise<Rejection | undefined>;
  /** Removes rejections and returns them. */
  liftRejections(isLifted: (rejection: Rejection) => boolean): Promise<readonly Rejection[]>;
  /** Finds what the failures of other machines still keep from this one, of the versions whose rejections have just been lifted. */
  findRemainingWait(machine: string, lifted: readonly Rejection[]): Promise<RemainingWait | undefined>;
  readOpenProblems(): Promise<readonly MachineProblem[]>;
  /** Ends the problems of the receivers that have been removed from the configuration, and opens or ends those of the tested ones. */
  reviewReceivers(tests: readonly ReceiverTest[]): Promise<void>;
  readMachineRecords(): Promise<readonly MachineRecord[]>;
  /** Returns the records without the snapshots and backups that the cluster no longer has. */
  omitDeletedCopies(records: readonly MachineRecord[]): Promise<readonly MachineRecord[]>;
  /** Lists the saves of one guest, or of all, that the cluster still has. */
  listSaves(vmid?: number): Promise<readonly ListedSave[]>;
  deleteSaves(vmid: number, names: readonly string[]): Promise<readonly SaveDeletion[] | 'busy'>;
  /** Reads the stored inventory. It is unknown if the file is missing or damaged. */
  readInventory(): Promise<QueryResult<Inventory>>;
  /**
   * Refreshes the package lists, inspects the enrolled machines and stores the inventory.
   *
   * @returns A message if a run or an approved plan prevented some or all of that.
   */
  refreshInventory(machine?: string): Promise<string | undefined>;
  /** Calls the watcher whenever a slow action has finished a machine. */
  watchMachineCount?(watcher: (count: MachineCount) => void): void;
  /** Judges the stored inventory again, and reports missing security fixes if the daily refresh no longer does. */
  watchExposure(): Promise<void>;
  /** Deletes the timed snapshots and backups that are due, unless a run is in progress. */
  expireCopies(): Promise<void>;
  /** @throws CommandRefusedError unless each name means one machine. */
  dismiss(names: readonly string[], request: Pick<DismissalNote, 'reason' | 'untilMs'>): Promise<readonly DismissalResult[]>;
  undoDismissal(names: readonly string[]): Promise<readonly DismissalResult[]>;
  readDismissalRecords(): Promise<readonly DismissalRecord[]>;
  /** Accepts a machine as it is. Returns false if its record cannot be changed now. */
  acceptMachine(title: string): Promise<boolean>;
  /** Updates the inventory and the metrics file after a pause or a cancellation, without refreshing the package lists. */
  inspectAfterRun(): Promise<void>;
  /** Stores in the inventory which machines the configuration selects now. A run in progress does that itself when it ends. */
  updateEnrolment(): Promise<void>;
  /** Reads from the cluster lock whether this node has begun a drain that no journal accounts for. */
  readOrphanedDrain(): Promise<QueryResult<OrphanedDrain | 'none'>>;
  /**
   * Removes the cluster lock of such a drain, and changes nothing else.
   *
   * @throws CommandRefusedError if the lock cannot be removed, or if `undrain` finds a problem that is not accepted.
   */
  releaseOrphanedDrain(drain: OrphanedDrain, command: 'undrain' | 'cancel', acceptedIds: readonly string[]): Promise<OrphanedDrainRemains>;
  /** Sends a reminder if a node is drained and none was sent today, and waits for its delivery. */
  remindOfDrainedNode(): Promise<void>;
  /** Inspects guests through a read-only shell. An empty list of names means all guests. */
  guests(
    names: readonly string[],
    options: { readonly withConfigLines: boolean },
  ): Promise<{ readonly guests: readonly GuestListRow[]; readonly configLines: readonly string[] }>;
  /** Reads the cluster and its guests for a suggestion, without changing anything. */
  surveySite(existing: ConfigFileText): Promise<SiteSurvey>;
  /** Suggests the settings that the configuration file lacks, without changing anything. */
  suggestConfig(survey: SiteSurvey): Promise<ConfigSuggestion>;
  /** Stores which guests this configuration names, so that a later deletion is not taken for a typo. */
  rememberNamedGuests(cluster: ClusterState, config: Config): Promise<void>;
  /** Lists the UniFi devices of one controller, or of all controllers, without changing anything. */
  devices(controller?: string): Promise<UnifiDeviceList>;
  /** Returns the cluster-wide hold that prevents the timer from starting a run at the time `atMs` (by default, now), if there is one. */
  readClusterHold(atMs?: number): Promise<ClusterHold | undefined>;
  /**
   * Lists the current and later holds of the cluster and its nodes. A node that does not answer within seconds is reported as unknown.
   * The inventory learns of any hold file that somebody has written or removed by hand.
   */
  holds(scope?: 'all-nodes' | 'own-node'): Promise<readonly HoldStatus[]>;
  /** Lists the other cluster members that this node sees as online. */
  listOtherNodes(): Promise<readonly { readonly name: string; readonly address: string }[]>;
  /** Lists every node and guest, without contacting another node. */
  listResources(): Promise<ClusterResources>;
  /** Waits for pending notifications and metrics to be sent. The service calls this just before it exits. */
  flushListeners(): Promise<void>;
  /** Inspects the nodes and returns metrics in the Prometheus text format. */
  metrics(): Promise<string>;
  /** Writes the metrics for the textfile collector. Returns the file's path, or `undefined` if its folder does not exist. */
  writeMetrics(only?: readonly string[]): Promise<string | undefined>;
  /**
   * Serves metrics until this process is asked to stop.
   *
   * @throws CommandRefusedError if it cannot listen on the address.
   */
  listen(address: string, onReady: (address: string) => void): Promise<void>;
  /** Reports whether the web UI is enabled on this node. */
  page(): Promise<WebUiStatus>;
  /**
   * Enables the web UI. It is safe to call this if the web UI is already enabled.
   *
   * @throws CommandRefusedError if the web UI does not respond afterwards.
   */
  turnPageOn(): Promise<WebUiStatus>;
  turnPageOff(): Promise<void>;
  saveScheduleSummary(summary: ScheduleSummary): Promise<void>;
  /** Returns `undefined` unless the web UI is on, whose timer keeps that summary current. */
  readScheduleSummary(): Promise<ScheduleSummary | undefined>;
  /** Sets the text that `systemctl status` shows. Outside a service this does nothing. */
  setServiceStatus(text: string): void;
}

export interface WebUiStatus {
  /** The state is `broken` if the web UI is enabled but nothing listens on its port. */
  readonly state: 'on' | 'off' | 'broken';
  /** The URL that users open. */
  readonly address: string;
  /** The error from connecting to `address`. It is set only if the web UI responds on localhost but not at that address. */
  readonly silence?: string;
  /** A command that adds a firewall rule for the web UI. It is set only if the Proxmox VE firewall is on. */
  readonly rule?: string;
}

export interface PlanResult {
  readonly cluster: ClusterState;
  readonly findings: readonly Finding[];
  readonly plan: Plan;
  /** What the timer would leave out. */
  readonly timerLimits?: readonly NodeLimit[];
  /** The package lists that were refreshed for this plan. */
  readonly refreshed?: readonly CompletedListRefresh[];
}

export interface StartRunOptions {
  readonly nodes: readonly string[];
  readonly targets?: readonly string[] | undefined;
  readonly schedule?: string | undefined;
  readonly trigger: RunTrigger;
  readonly dryRun: boolean;
  /** Called when a run started by the timer begins to wait for failed checks to pass, and again whenever those failures change. */
  readonly onWait?: (findings: readonly Finding[], remainingMs: number) => void;
  /** Called with the preflight findings before a new run is created. It is not called when a run is resumed. */
  readonly onFindings: (findings: readonly Finding[]) => void;
  readonly onEvent: (entry: JournalEntry, state: RunState) => void;
  /** Called after the attempt to write the report. It is not called if there was no run, or if the run continues after a reboot. */
  readonly onReport?: (written: ReportWriteResult) => void;
}

/** Describes how a run ended from the point of view of the process that executed it, or why no run took place. */
export type RunCommandOutcome =
  | Conducted
  | { readonly kind: 'nothing-to-do'; readonly findings: readonly Finding[]; readonly plan: Plan }
  /** The outcome of a dry run. `refused` lists the steps that would have been executed on each machine. */
  | { readonly kind: 'dry-run'; readonly findings: readonly Finding[]; readonly plan: Plan; readonly refused: string };

export type StoredRun =
  | { readonly kind: 'read'; readonly state: RunState }
  /** For a damaged journal, `before` is the run's state up to the first damaged line. */
  | { readonly kind: 'damaged'; readonly run: string; readonly detail: string; readonly before?: RunState };

export type FollowRunResult =
  /** The service has ended. If the state is still `running`, the service died without recording why. */
  | { readonly kind: 'ended'; readonly state: RunState }
  /** The service exited before it started a run. `log` holds its last lines, and `exit` its exit code. */
  | { readonly kind: 'no-run'; readonly log: readonly string[]; readonly exit: number }
  /** The service is not active. */
  | { readonly kind: 'idle' }
  | { readonly kind: 'interrupted' };
