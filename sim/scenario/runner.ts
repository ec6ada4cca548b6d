/** Runs an agent through a scenario and returns its log, its outcome and any problems. */
import { omitDeletedTargets } from '../operator/targets.ts';
import { configSchema } from '../../src/config/schema.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import type { Plan } from '../../src/model/plan/plan.ts';
import { clearControlRequest, sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import type { Ports } from '../../src/ports/ports.ts';
import { buildSwarmPhases } from '../swarm/phases.ts';
import { SimAgent } from '../runtime/agent.ts';
import { listUnmetExpectations } from './expectations.ts';
import { listUnmetLogExpectations } from './log-expectations.ts';
import { CallFaultInjector } from '../runtime/call-faults.ts';
import { type FaultContext, injectFault } from '../faults/fault.ts';
import type { OperatorAction } from '../faults/fault.ts';
import { listBrokenInvariants } from '../invariants/index.ts';
import type {
  AgentProcessStart,
  OperatorRequest,
  NodeHandover,
  StoredApprovalRecord,
  RunHistory,
  TimedJournalEvent,
} from '../invariants/history.ts';
import { getStepCausingEvent } from '../invariants/journal.ts';
import { SeededRandom } from '../runtime/random.ts';
import type { ScenarioAction, Scenario } from './scenario.ts';
import type { ShellHooks } from '../runtime/shell.ts';
import { ActionScheduler } from './action-scheduler.ts';
import type { ScenarioEnding, AgentExit, OperatorDecision, ResumePolicy, ScenarioRunOptions } from './runner-types.ts';
import { SimulationStuckError, VirtualClock } from '../runtime/virtual-clock.ts';
import { World } from '../world/world.ts';
import { getNodeSettings } from '../../src/config/node-settings.ts';
import { saveUndrainRequest } from '../../src/engine/requests/undrain-request.ts';
import { operatorFaults } from '../faults/operator.ts';
import { captureHandover } from '../invariants/drain.ts';
import { capturePatchStates } from '../invariants/nodes.ts';
import { parseProblemLine, type PrintedProblem } from '../operator/advice.ts';
import type { RollbackRequest } from '../../src/model/run/rollback.ts';
import { ScheduleTimer, wakeTimePath } from './schedule-timer.ts';
import { applySchedulesToProcesses, findWrittenSchedule, flattenSchedule } from '../invariants/schedule-settings.ts';
import { findUnfinishedRun, isRunAddressed, writeResumeMarker } from '../../src/engine/stored-runs/stored-runs.ts';

/** The program under test. It is called once for each agent process. */
export type AgentMain = (ports: Ports, processContext: AgentProcessContext) => Promise<AgentExit>;

export interface AgentProcessContext {
  readonly config: Readonly<Record<string, unknown>>;
  /** The nodes that the operator selected. An empty list means all nodes. */
  readonly only: readonly string[];
  /** The targets on the command line. */
  readonly targets?: readonly string[];
  readonly schedule?: string;
  /** If set, the current plan is approved before the run starts. */
  readonly approved?: NonNullable<Scenario['approved']>;
  readonly trigger?: NonNullable<Scenario['trigger']>;
  /** The node that the operator drains, instead of patching the cluster. */
  readonly drain?: string;
  /** The rollback that the operator asks for. */
  readonly rollback?: RollbackRequest;
  /** True if the timer starts this process although a run may be unfinished. */
  readonly isStartedByTimer?: boolean;
  /** The ids that the operator passes with `--accept`. */
  readonly accept?: readonly string[];
  /** Set if the operator passes `--now`. */
  readonly ignoreWindows?: true;
  /** Called with each plan that is approved for the timer, or that an operator confirms for their own run. */
  readonly onApproval?: (plan: Plan) => void;
  /** Logs a line that belongs to no run, such as the reason why none was started. */
  readonly say: (line: string) => void;
  readonly stop: AbortSignal;
  /** Receives every journal event as soon as it is durable, together with its log line. */
  readonly onEvent: (event: RunEvent, line: string, run?: string) => void;
  /** Receives each schedule whose start is reported as missed or held up. */
  readonly onMissedStart?: (schedule: string) => void;
}

export interface ScenarioResult {
  readonly ending: ScenarioEnding;
  /** The outcome of each process after which the simulated operator started another. */
  readonly earlierEndings: readonly ScenarioEnding[];
  /** The lines of the log, in the format of a golden log. */
  readonly log: readonly string[];
  /** Unmet expectations, broken invariants and triggers that never fired. The list is empty if the scenario passed. */
  readonly problems: readonly string[];
  /** The entries of `problems` that describe a broken invariant. */
  readonly brokenInvariants: readonly string[];
  /** The entries of `problems` that describe advice which did not help, or an obstacle that the run has made for itself. */
  readonly adviceProblems: readonly string[];
  /** The entries of `problems` that describe a trigger that never fired. */
  readonly unfiredTriggers: readonly string[];
  readonly world: World;
  readonly history: RunHistory;
  /** What operators did, as values of `person` in a scenario. */
  readonly operatorActions: readonly string[];
  /** The number of journal entries when the operator cancelled the last run. It is `undefined` if they did not. */
  readonly cancelledAt: number | undefined;
  readonly calls: number;
  /** The number of writes to the state folder. */
  readonly writes: number;
  /** The duration in virtual time. */
  readonly tookMs: number;
}

const dayMs = 86_400_000;
const weekMs = 7 * dayMs;
const controlRequestByAction = { pauses: 'pause', 'pauses-after-node': 'pause-between', stops: 'stop' } as const;
/** The path of the cluster lock, relative to `/etc/pve`. */
const lockPath = 'priv/lock/proxroll';
/** This path is relative to the state folder. */
const resumeMarkerPath = 'unfinished';

export async function runScenario(scenario: Scenario, main: AgentMain, overrides: ScenarioRunOptions = {}): Promise<ScenarioResult> {
  const swarmPhases =
    scenario.chance === undefined ? undefined : buildSwarmPhases(scenario.chance, overrides.seed ?? scenario.seed, scenario.config);
  const options: ScenarioRunOptions = { ...swarmPhases, ...overrides, hooks: [...(swarmPhases?.hooks ?? []), ...(overrides.hooks ?? [])] };
  const clock = new VirtualClock(options.startMs === undefined ? {} : { startMs: options.startMs });
  const world = new World(scenario.world, clock, new SeededRandom(options.seed ?? scenario.seed));
  world.replayer = options.replayCache?.createReplayer();
  const log: string[] = [];
  const journal: TimedJournalEvent[] = [];
  const holders = new Map<number, string | undefined>();
  const atStart = {
    maintenance: [...world.ha.nodes.values()].filter(({ requested }) => requested).map(({ name }) => name),
    noout: [...world.ceph.nooutHosts],
  };
  const processes: AgentProcessStart[] = [];
  const handovers: NodeHandover[] = [];
  const requests: OperatorRequest[] = [];
  /** The operator's request to cancel the current run, from the moment that it is stored. */
  let cancellation: { readonly journalLength: number } | undefined;
  const recordRequest = (kind: OperatorRequest['kind']): void => {
    requests.push({ kind, atMs: clock.now() });
    if (kind === 'cancel') rollback = undefined;
    if (kind === 'cancel') cancellation ??= { journalLength: journal.length };
    if (kind === 'resume' && hasUnfinishedRun()) cancellation = undefined;
  };
  const approvals: StoredApprovalRecord[] = [];
  const onApproval = (plan: Plan): void => {
    approvals.push({ journalLength: journal.length, plan });
    fire(triggers.onApproval());
  };
  const calls = new CallFaultInjector();
  const print = (subject: string, text: string): void =>
    void log.push(`T+${formatElapsedTime(clock.elapsed())}  ${subject.padEnd(8)} ${text}`);
  const triggers = new ActionScheduler(scenario.do);
  let stop = new AbortController();
  let { config } = scenario;
  /** Like the options of a real run, these ids are passed to every later process. */
  let accept: readonly string[] | undefined;
  /** `--now` is passed only until a run has begun or resumed with it, because the run itself must remember it. */
  let ignoreWindows: true | undefined;
  /** The outcome of the last process, while the scenario still has an operator action to come. */
  let waiting: ScenarioEnding | undefined;
  const earlierEndings: ScenarioEnding[] = [];
  /** The last pause of each run. */
  const pauses = new Map<string | undefined, ScenarioEnding>();
  let isTimerNext = false;
  /** The timer accepts no finding, so after its run has ended early, the operator starts the next one by hand. */
  let replacesTimer = false;
  let resumeAttempts = 0;
  let hasGivenUp = false;
  let lateFailure: 'none' | 'pending' | 'repaired' = 'none';
  /** True if the last process exited for a reboot of its own node that has not happened yet. */
  let away = false;
  let isStartingOver = false;
  /** The rollback that the operator has asked for, until a journal has it. */
  let rollback: RollbackRequest | undefined;
  /** The current week of a scenario with `weeks`, and the number of journal entries at its start. */
  let week = { number: 1, journalLength: 0, isNextScheduled: false };
  /** The problems that the agent has printed, oldest first. */
  const printedProblems: PrintedProblem[] = [];
  const printAgentLine = (line: string): void => {
    print('agent', line);
    const problem = options.resumePolicy === undefined ? undefined : parseProblemLine(line);
    if (problem !== undefined) printedProblems.push(problem);
  };

  const logRequestError = (error: unknown): void => printAgentLine(`not told: ${String(error)}`);
  /** While no process runs, none can fail and so make the operator free a full disk. The refused request does that instead. */
  const retryOnFullDisk =
    (action: OperatorAction) =>
    (error: unknown): void => {
      logRequestError(error);
      if (agent.alive || agent.disk.freeBytes !== 0 || options.resumePolicy === undefined) return;
      agent.disk.freeBytes = Number.POSITIVE_INFINITY;
      person(action);
    };

  const start = (): void => {
    waiting = undefined;
    agent.start();
  };
  const operatorActions = new Set<string>();
  const person = (action: OperatorAction): void => {
    operatorActions.add(action.kind);
    const handover = handovers.at(-1);
    const endsMaintenance = action.kind === 'undrains' ? action.node === handover?.node : ['abandons', 'stops'].includes(action.kind);
    if (handover !== undefined && endsMaintenance) handover.endRequestedAt ??= journal.length;
    switch (action.kind) {
      case 'pauses':
      case 'pauses-after-node':
      case 'stops': {
        const request = controlRequestByAction[action.kind];
        // If the disk is full, the request cannot be written and the operator sees the error.
        void sendControlRequest(agent.disk.open(), request).then(
          () => recordRequest(request === 'stop' ? 'cancel' : request),
          logRequestError,
        );
        return;
      }
      case 'terminates':
        stop.abort();
        return;
      case 'resumes':
      case 'abandons': {
        // `proxroll resume` changes nothing while the service is active, so it cannot withdraw a cancellation that is under way.
        if (action.kind === 'resumes' && cancellation !== undefined && agent.alive) return;
        const store = agent.disk.open();
        void (action.kind === 'resumes' ? clearControlRequest(store) : requestCancellation(store)).then(() => {
          recordRequest(action.kind === 'resumes' ? 'resume' : 'cancel');
          start();
        }, retryOnFullDisk(action));
        return;
      }
      case 'undrains':
        accept = action.ids;
        void saveUndrainRequest(agent.disk.open(), action.node).then(start, retryOnFullDisk(action));
        return;
      case 'rolls-back':
        rollback = { node: action.node, ...omitUndefined({ package: action.package }) };
        week.journalLength = journal.length;
        [cancellation, accept] = [undefined, undefined];
        if (agent.starts > 0) person({ kind: 'resumes' });
        return;
      case 'lets-timer-start':
        isTimerNext = !agent.alive;
        start();
        return;
      case 'accepts':
      case 'ignores-windows':
        // A run remembers what was accepted. A refused start does not, so its advice is to add the option to the command.
        if (action.kind === 'accepts') accept = journal.length === 0 ? [...new Set([...(accept ?? []), ...action.ids])] : action.ids;
        else ignoreWindows = true;
        // At the start of a scenario, the first process is about to be started anyway.
        if (agent.starts > 0) person({ kind: 'resumes' });
        return;
      case 'edits-config':
        config = action.config;
        return;
      case 'starts-another':
        startAnother(action.node);
        return;
      default:
        action satisfies never;
    }
  };
  const hooks: ShellHooks[] = [];
  const agent: SimAgent<ScenarioEnding> = new SimAgent({
    world,
    clock,
    ownNode: scenario.ownNode,
    hooks,
    getSshPort: (node) => getNodeSettings(configSchema.parse(config), node).ssh_port,
    main: async (ports) => {
      // The agent does not restart after its run has finished, because the boot unit finds no `unfinished` file
      // (systemd/proxroll-resume.service).
      const beginsDrain = scenario.drain !== undefined && processes.length === 0;
      if (timer !== undefined && !isTimerNext && !beginsDrain && !hasUnfinishedRun() && !agent.disk.files.has(resumeMarkerPath))
        return { kind: 'finished' };
      const entries = timer === undefined ? journal.slice(week.journalLength) : [];
      const hasFinished = entries.some(({ by, event }) => by === scenario.ownNode && event.type === 'run.finished');
      if (hasFinished && findOpenPause() === undefined) return { kind: 'finished' };
      const isScheduledStart = timer !== undefined && isTimerNext;
      const settled = options.resumePolicy === undefined || isScheduledStart ? undefined : findEndingOfCancelledRun();
      if (settled !== undefined) return settled;
      // Without `days`, no calendar is simulated, so a start stands for the retry that proxroll has asked for.
      if (timer === undefined && !hasUnfinishedRun()) agent.disk.files.delete(wakeTimePath);
      stop = new AbortController();
      away = false;
      const process: AgentProcessStart = { atMs: clock.now(), isStartedByTimer: isTimerNext, replacesTimer, accept, config };
      processes.push(process);
      const { only, approved, drain, schedule } = scenario;
      const trigger = replacesTimer ? 'operator' : scenario.trigger;
      replacesTimer = false;
      // The operator repeats the targets until a run has begun. `proxroll resume` and the timer do not repeat them.
      // Each approval is for a plan with the same targets.
      const targets =
        approved === 'stored' || (entries.length === 0 && !isTimerNext) ? omitDeletedTargets(scenario.targets, world) : undefined;
      const processContext: AgentProcessContext = {
        config,
        only,
        stop: stop.signal,
        say: printAgentLine,
        onEvent,
        onApproval,
        onMissedStart: (name) => (process.missedSchedules = [...(process.missedSchedules ?? []), name]),
        isStartedByTimer: isTimerNext,
        ...omitUndefined({ targets, schedule, approved, trigger, accept, drain, ignoreWindows, rollback }),
      };
      isTimerNext = false;
      const ending = await main(ports, processContext).catch((error: unknown): ScenarioEnding => {
        const why = error instanceof Error ? error.message : String(error);
        printAgentLine(`ended with an error: ${why}`);
        process.hasFailed = true;
        return { kind: 'failed', why };
      });
      if (ending.kind === 'blocked' && ending.isIdle !== true) process.refusedSchedule = ending.schedule ?? 'default';
      if (ending.kind === 'paused') pauses.set(listUnfinishedRuns().at(-1), ending);
      // The timer may have run beside a paused run, which then still waits for the operator.
      if (timer === undefined && (ending.kind === 'finished' || ending.kind === 'abandoned')) return findOpenPause() ?? ending;
      away = ending.kind === 'leaving';
      return away ? await new Promise<never>(() => undefined) : ending;
    },
    onEnd: (how) => {
      const last = processes.at(-1);
      if (last !== undefined) last.endedAtMs ??= clock.now();
      if (how === 'killed' && world.node(scenario.ownNode).alive) timer?.onServiceKill().catch(failScenario);
    },
    isOver: (ending) => {
      const policy = options.resumePolicy;
      if (timer !== undefined) {
        earlierEndings.push(ending);
        timer.onServiceEnd();
        if (ending.kind !== 'failed') return false;
        if (policy === undefined || resumeAttempts >= policy.times) return true;
        startAgain(policy, ending);
        return false;
      }
      if (policy !== undefined && ending.kind === 'abandoned' && isStartingOver) {
        [isStartingOver, cancellation, hasGivenUp, accept] = [false, undefined, false, undefined];
        earlierEndings.push(ending);
        startAgain(policy, ending);
        return false;
      }
      // The operator gives up a rollback that was refused, and returns to the paused run.
      if (ending.kind === 'blocked' && hasUnfinishedRun()) rollback = undefined;
      if (ending.kind === 'finished' && week.number < (scenario.weeks ?? 1)) {
        scheduleNextWeek();
        return false;
      }
      if (ending.kind === 'finished' && [...delayed].some(({ fault }) => fault.operatorAction === 'rolls-back')) return false;
      if (ending.kind === 'finished' && policy?.hasFollowUp?.() === true) {
        earlierEndings.push(ending);
        startAgain(policy, ending);
        return false;
      }
      if (ending.kind === 'finished' || ending.kind === 'abandoned') return true;
      // A start that was cancelled before it became a run is not repeated.
      if (policy !== undefined && cancellation !== undefined && ending.kind === 'blocked') return true;
      const windowWaitMs = cancellation === undefined ? policy?.getWindowWaitMs?.(context, ending) : undefined;
      if (windowWaitMs !== undefined && ending.kind === 'paused') {
        if (ending.needsOperator === true) return true;
        earlierEndings.push(ending);
        startTimerAfter(windowWaitMs);
        return false;
      }
      // The operator also repairs one failure that happens after all attempts are used up, in a process that the scenario
      // itself started. Until that repair, any further process of the scenario may fail for the same reason.
      const isLateFailure = ending.kind === 'failed' && (lateFailure === 'pending' || (lateFailure === 'none' && hasGivenUp));
      if (policy !== undefined && (resumeAttempts < policy.times || isLateFailure || policy.isExpected?.(ending) === true)) {
        if (isLateFailure) lateFailure = 'pending';
        hasGivenUp = false;
        earlierEndings.push(ending);
        startAgain(policy, ending, windowWaitMs);
        return false;
      }
      hasGivenUp = true;
      if (!triggers.waiting || (ending.kind !== 'paused' && ending.kind !== 'failed')) return true;
      waiting = ending;
      return false;
    },
  });
  const startByTimer = (): void => injectFault(context, operatorFaults.acts({ kind: 'lets-timer-start' }));
  const timer: ScheduleTimer | undefined =
    scenario.days === undefined
      ? undefined
      : new ScheduleTimer({
          world,
          agent,
          days: scenario.days,
          getConfig: () => config,
          startService: startByTimer,
          hasDelayedAction: () => delayed.size > 0,
        });
  /** When the timer's days are over, the scenario counts as finished unless a run is still paused, or the last one was cancelled. */
  const timerEnding = timer?.done.then((): ScenarioEnding => {
    if (hasUnfinishedRun()) return earlierEndings.filter(({ kind }) => kind !== 'finished').at(-1) ?? { kind: 'finished' };
    const lastEnd = journal.filter(({ event }) => event.type === 'run.finished' || event.type === 'run.abandoned').at(-1);
    return { kind: cancellation !== undefined && lastEnd?.event.type === 'run.abandoned' ? 'abandoned' : 'finished' };
  });
  /** Faults restart the simulated service whether or not a run is waiting for it. That must not start a new run after a cancellation. */
  const findEndingOfCancelledRun = (): ScenarioEnding | undefined => {
    if (cancellation === undefined || agent.disk.files.has(resumeMarkerPath) || hasUnfinishedRun()) return undefined;
    return { kind: journal.length > cancellation.journalLength ? 'abandoned' : 'blocked' };
  };
  const listUnfinishedRuns = (): readonly string[] =>
    [...agent.disk.files].flatMap(([path, text]) =>
      path.endsWith('/journal.jsonl') && text.includes('\n') && !/"type":"run\.(finished|abandoned)".*\n/.test(text) ? path : [],
    );
  const hasUnfinishedRun = (): boolean => listUnfinishedRuns().length > 0;
  const findOpenPause = (): ScenarioEnding | undefined =>
    listUnfinishedRuns()
      .flatMap((run) => pauses.get(run) ?? [])
      .at(-1);
  const scheduleNextWeek = (): void => {
    if (week.isNextScheduled) return;
    week.isNextScheduled = true;
    world.timers.after(Math.max(0, week.number * weekMs - clock.elapsed()), () => {
      week = { number: week.number + 1, journalLength: journal.length, isNextScheduled: false };
      [cancellation, accept, resumeAttempts] = [undefined, undefined, 0];
      startByTimer();
    });
  };
  const startTimerAfter = (ms: number): void => {
    const ended = earlierEndings.length;
    const fireTimer = (): void => {
      const node = world.node(scenario.ownNode);
      // The systemd of a frozen node fires the timer once the node continues.
      if (node.hung) node.deferredTimers.push(fireTimer);
      else if (earlierEndings.length === ended && !agent.alive) startByTimer();
    };
    world.timers.after(ms, fireTimer);
  };
  /** The operator leaves a running agent alone and waits for a node that is down. A later failure schedules its own restart. */
  const startAgain = (policy: ResumePolicy, ending: ScenarioEnding, afterMs = policy.afterMs, ended = earlierEndings.length): void => {
    world.timers.after(afterMs, () => {
      if (hasGivenUp || earlierEndings.length !== ended) return;
      const drainedNode = ending.kind === 'paused' ? ending.drainedNode : undefined;
      // The operator undrains a node only after the work that the scenario does on it.
      if (agent.alive || (drainedNode !== undefined && delayed.size > 0 && cancellation === undefined)) return startAgain(policy, ending);
      // Only the operator's own attempts count, because a fault may also restart the service.
      if (clock.elapsed() >= (policy.gracePeriodMs ?? 0)) resumeAttempts++;
      const { starts } = agent;
      void Promise.resolve(policy.repair?.(context, ending, selectProblemsOfEnding(printedProblems, ending))).then((decision) => {
        if (agent.starts === starts) continueRun(decision, drainedNode);
        startAgain(policy, ending, policy.afterMs, ended);
      }, failScenario);
    });
  };
  const continueRun = (decision: OperatorDecision | undefined, drainedNode: string | undefined): void => {
    if (decision === 'start-over' && cancellation === undefined) isStartingOver = true;
    if (lateFailure === 'pending') lateFailure = 'repaired';
    const action = typeof decision === 'object' && cancellation === undefined ? decision : undefined;
    replacesTimer = action?.kind === 'accepts' && scenario.trigger === 'timer' && journal.at(-1)?.event.type === 'run.abandoned';
    const perform = (chosen: OperatorAction): void => injectFault(context, operatorFaults.acts(chosen));
    if ((isStartingOver || cancellation !== undefined) && hasUnfinishedRun()) perform({ kind: 'abandons' });
    else if (drainedNode !== undefined && action?.kind === 'accepts') perform({ kind: 'undrains', node: drainedNode, ids: action.ids });
    else if (action !== undefined) perform(action);
    else if (drainedNode !== undefined) perform({ kind: 'undrains', node: drainedNode });
    else agent.start();
  };
  let failScenario!: (error: unknown) => void;
  /** Rejects if the simulated operator itself has a bug. */
  const operatorFailure = new Promise<never>((_, reject) => (failScenario = reject));
  /**
   * Peers have reported that the agent's node is not back. If that node is up because its reboot never happened, the operator
   * restarts the agent.
   */
  const reactToGuard = ({ afterMs }: ResumePolicy): void => {
    world.timers.after(afterMs, () => {
      if (!away || !world.node(scenario.ownNode).alive) return;
      agent.kill();
      agent.start();
    });
  };
  /** Starts a second agent on another node. It has its own disk and is never restarted. */
  const startAnother = (node: string): void => {
    const logOnOtherNode = (line: string): void => printAgentLine(`(on ${node}) ${line}`);
    const other = new SimAgent({
      world,
      clock,
      ownNode: node,
      main: async (ports, starts) =>
        starts > 1
          ? undefined
          : main(ports, {
              config,
              only: [],
              stop: new AbortController().signal,
              say: logOnOtherNode,
              onEvent: (event, line) => {
                logOnOtherNode(line);
                recordEvent(node, event);
              },
            }),
    });
    other.start();
  };
  const context: FaultContext = { world, agent: agent as SimAgent<unknown>, calls, person, hasUnfinishedRun, operatorActions };
  hooks.push(...(options.hooks ?? []).map((hook) => hook(context)), calls, ...(timer === undefined ? [] : [timer.hooks]));
  /** These actions have been triggered, but their delay has not passed yet. */
  const delayed = new Set<ScenarioAction>();
  const fire = (actions: readonly ScenarioAction[]): void => {
    for (const action of actions) {
      const { when, fault } = action;
      if (when.afterMs === 0) {
        injectFault(context, fault);
        continue;
      }
      delayed.add(action);
      world.timers.after(when.afterMs, () => {
        delayed.delete(action);
        injectFault(context, fault);
      });
    }
  };
  const recordEvent = (by: string, event: RunEvent, run?: string): void =>
    void journal.push({
      at: world.log.entries.length,
      atMs: clock.now(),
      wallMs: clock.now() + agent.clockAheadMs,
      by,
      run,
      event,
      ...(event.type === 'run.finished' ? { patchStates: capturePatchStates({ world }) } : {}),
    });
  const onEvent = (event: RunEvent, line: string, run?: string): void => {
    if (event.type !== 'application.ended' || event.outcome.kind !== 'command') printAgentLine(line);
    if (event.type === 'run.began' || event.type === 'run.resumed') ignoreWindows = undefined;
    if (event.type === 'run.began' && timer !== undefined) cancellation = undefined;
    if (event.type === 'run.resumed' ? event.handover !== undefined : event.type === 'step.started' && event.step.endsWith('/reject'))
      rollback = undefined;
    if (event.type === 'run.began' && event.guestRollback !== undefined) rollback = undefined;
    if (event.type === 'run.paused' && event.code === 'node.drained' && scenario.drain !== undefined)
      handovers.push(captureHandover(world, scenario.drain, journal.length));
    recordEvent(scenario.ownNode, event, run);
    fire(triggers.onRunEvent(event));
    options.onRunEvent?.(event, context);
  };
  world.log.listen((fact) => {
    if (fact.isPrinted) print(fact.subject, fact.text);
    if (getStepCausingEvent(fact.event) !== undefined) holders.set(fact.index, world.pmxcfs.made.get(lockPath)?.owner);
    if (fact.event.type === 'guard.spoke' && fact.event.awaited === scenario.ownNode && options.resumePolicy !== undefined)
      reactToGuard(options.resumePolicy);
    fire(triggers.onWorldEvent(fact.event));
  });

  fire(triggers.atStart());
  agent.start();
  const ending = await clock
    .drive(
      Promise.race([agent.done, operatorFailure, ...(timerEnding === undefined ? [] : [timerEnding])]),
      options.limitMs ?? getTimeLimitMs(scenario),
    )
    .catch((error: unknown): ScenarioEnding => {
      if (!(error instanceof SimulationStuckError)) throw error;
      if (waiting !== undefined) return waiting;
      return { kind: world.node(scenario.ownNode).power === 'off' ? 'away' : 'stuck', why: error.message };
    });
  if (options.settleMs !== undefined) {
    agent.retire();
    await clock.pass(options.settleMs);
  }
  const history: RunHistory = {
    facts: world.log.entries,
    journal,
    holders,
    world,
    atStart,
    finished: ending.kind === 'finished' || (timer !== undefined && ending.kind === 'abandoned' && !hasUnfinishedRun()),
    endMs: clock.now(),
    stuck: ending.kind === 'stuck',
    processes: applySchedulesToProcesses(processes, journal),
    ...omitUndefined({ timerStarts: timer?.starts }),
    requests,
    handovers,
    admission: {
      isTimer: scenario.trigger === 'timer' || timer !== undefined,
      isConfirmed: scenario.approved === 'shown' && scenario.trigger !== 'timer',
      approvals,
    },
    config: configSchema.parse(flattenSchedule(scenario.config, findWrittenSchedule(scenario.config, scenario.schedule))),
    onDisk: {
      by: scenario.ownNode,
      text: [...agent.disk.files].flatMap(([path, text]) => (path.endsWith('/journal.jsonl') ? [text] : [])).join(''),
    },
    printed: `${log.join('\n')}${[...agent.disk.files.values()].join('\n')}`,
  };
  const brokenInvariants = listBrokenInvariants(history);
  const unfiredTriggers = [...triggers.unfired, ...[...delayed].map(({ when }) => when.text)].map(
    (text) => `'${text}' never happened, so its fault was not injected`,
  );
  const adviceProblems = options.resumePolicy?.judge?.(world, selectProblemsOfEnding(printedProblems, ending)) ?? [];
  const problems = [
    ...brokenInvariants,
    ...adviceProblems,
    ...listUnmetExpectations(world, ending, scenario.expect),
    ...listUnmetLogExpectations(log, scenario.expect),
    ...unfiredTriggers,
    ...calls.untriggered.map((title) => `the fault '${title}' matched no command, so it was not injected`),
  ];
  return {
    ending,
    earlierEndings,
    log,
    problems,
    brokenInvariants,
    adviceProblems,
    unfiredTriggers,
    world,
    history,
    operatorActions: [...operatorActions],
    cancelledAt: cancellation?.journalLength,
    calls: agent.calls,
    writes: agent.disk.writes,
    tookMs: clock.elapsed(),
  };
}

/** Returns the last printed line about each reason for this ending. A process that leaves a paused run alone does not repeat it. */
function selectProblemsOfEnding(printed: readonly PrintedProblem[], ending: ScenarioEnding): readonly PrintedProblem[] {
  const headlines = 'why' in ending ? [ending.why] : (ending.blockers ?? [ending.headline]);
  // The log puts the machine's name before a headline that lacks it.
  const matches = (problem: PrintedProblem, headline: string | undefined): boolean =>
    problem.headline === headline || problem.headline.replace(/^\S+: /, '') === headline;
  return [...new Set(headlines)].flatMap((headline) => printed.filter((problem) => matches(problem, headline)).slice(-1));
}

/** A node may stay drained for days, so the delays of a drain scenario do not count towards the time limit. */
function getTimeLimitMs({ drain, weeks = 1, days = 0, do: actions }: Scenario): number {
  return (1 + days) * dayMs + (weeks - 1) * weekMs + (drain === undefined ? 0 : actions.reduce((sum, { when }) => sum + when.afterMs, 0));
}

function formatElapsedTime(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  return [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60].map((part) => `${part}`.padStart(2, '0')).join(':');
}

/** Like `proxroll cancel`, this names a paused run that others have passed. */
async function requestCancellation(store: Ports['store']): Promise<void> {
  await sendControlRequest(store, 'cancel');
  const unfinished = await findUnfinishedRun(store);
  if (unfinished !== undefined && !(await isRunAddressed(store, unfinished.run))) await writeResumeMarker(store, unfinished.run);
}
