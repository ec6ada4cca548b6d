/** Running an agent through a scenario: the log as it is read, how it ended, and whatever should not have been so. */
import { configSchema } from '../../src/config/schema.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import type { Plan } from '../../src/model/plan/plan.ts';
import { clearControlRequest, sendControlRequest } from '../../src/engine/lifecycle/control-requests.ts';
import type { Ports } from '../../src/ports/ports.ts';
import { buildSwarmPhases } from '../swarm/phases.ts';
import { SimAgent } from '../runtime/agent.ts';
import { listUnmetExpectations } from './expectations.ts';
import { CallFaultInjector } from '../runtime/call-faults.ts';
import { type FaultContext, injectFault } from '../faults/fault.ts';
import type { OperatorAction } from '../faults/fault.ts';
import { listBrokenInvariants } from '../invariants/index.ts';
import type { StoredApprovalRecord, RunHistory, TimedJournalEvent } from '../invariants/history.ts';
import { getStepCausingEvent } from '../invariants/journal.ts';
import { SeededRandom } from '../runtime/random.ts';
import type { ScenarioAction, Scenario } from './scenario.ts';
import type { ShellHooks } from '../runtime/shell.ts';
import { ActionScheduler } from './action-scheduler.ts';
import type { ScenarioEnding, AgentExit, ResumePolicy, ScenarioRunOptions } from './runner-types.ts';
import { SimulationStuckError, VirtualClock } from '../runtime/virtual-clock.ts';
import { World } from '../world/world.ts';

/** The agent under rehearsal, given what a process of it is given. */
export type AgentMain = (ports: Ports, life: AgentProcessContext) => Promise<AgentExit>;

export interface AgentProcessContext {
  readonly config: Readonly<Record<string, unknown>>;
  /** The nodes a person asked for; empty means all. */
  readonly only: readonly string[];
  /** The plan as it is now is approved first. */
  readonly approved?: NonNullable<Scenario['approved']>;
  readonly trigger?: NonNullable<Scenario['trigger']>;
  /** Called with each plan that is approved for the timer. */
  readonly onApproval?: (plan: Plan) => void;
  /** A line of its own, as the service writes where there is no run: why nothing was started. */
  readonly say: (line: string) => void;
  readonly stop: AbortSignal;
  /** Told every event the moment it is durable, with the line it is printed as. */
  readonly onEvent: (event: RunEvent, line: string) => void;
}

export interface ScenarioResult {
  readonly ending: ScenarioEnding;
  /** How each life ended after which the patient person started another. */
  readonly setbacks: readonly ScenarioEnding[];
  /** The log, one line each, as a golden log has it. */
  readonly log: readonly string[];
  /** What was not as expected, what was broken, and which trigger never fired. Empty when all is well. */
  readonly problems: readonly string[];
  readonly world: World;
  readonly calls: number;
  /** Writes to the state folder. */
  readonly writes: number;
  /** Virtual milliseconds. */
  readonly tookMs: number;
}

const dayMs = 86_400_000;
const controlRequestByAction = { pauses: 'pause', 'pauses-after-node': 'pause-between', stops: 'stop' } as const;
/** Below `/etc/pve`. */
const lockPath = 'priv/lock/proxroll';

export async function runScenario(scenario: Scenario, main: AgentMain, given: ScenarioRunOptions = {}): Promise<ScenarioResult> {
  const acts = scenario.chance === undefined ? undefined : buildSwarmPhases(scenario.chance, given.seed ?? scenario.seed, scenario.config);
  const options: ScenarioRunOptions = { ...acts, ...given, hooks: [...(acts?.hooks ?? []), ...(given.hooks ?? [])] };
  const clock = new VirtualClock(options.startMs === undefined ? {} : { startMs: options.startMs });
  const world = new World(scenario.world, clock, new SeededRandom(options.seed ?? scenario.seed));
  world.beginning = options.beginning?.again();
  const log: string[] = [];
  const journal: TimedJournalEvent[] = [];
  const holders = new Map<number, string | undefined>();
  const atStart = {
    maintenance: [...world.ha.nodes.values()].filter(({ requested }) => requested).map(({ name }) => name),
    noout: [...world.ceph.nooutHosts],
  };
  const startsMs: number[] = [];
  const approvals: StoredApprovalRecord[] = [];
  const onApproval = (plan: Plan): void => void approvals.push({ journalLength: journal.length, plan });
  const calls = new CallFaultInjector();
  const print = (subject: string, text: string): void =>
    void log.push(`T+${formatElapsedTime(clock.elapsed())}  ${subject.padEnd(8)} ${text}`);
  const triggers = new ActionScheduler(scenario.do);
  let stop = new AbortController();
  let { config } = scenario;
  /** How the last life ended while a person is still to act. */
  let waiting: ScenarioEnding | undefined;
  const setbacks: ScenarioEnding[] = [];
  let late = 0;
  let patienceIsOver = false;
  let hasFailed = false;
  /** Its last life ended for the reboot of its node, which is still to come. */
  let away = false;
  const say = (line: string): void => print('agent', line);

  const notTold = (error: unknown): void => say(`not told: ${String(error)}`);

  const person = (act: OperatorAction): void => {
    switch (act.kind) {
      case 'pauses':
      case 'pauses-after-node':
      case 'stops':
        // On a full disk nobody is told anything, and whoever typed it sees why.
        void sendControlRequest(agent.disk.open(), controlRequestByAction[act.kind]).catch(notTold);
        return;
      case 'terminates':
        stop.abort();
        return;
      case 'resumes':
      case 'abandons': {
        const store = agent.disk.open();
        const start = (): void => {
          waiting = undefined;
          agent.start();
        };
        void (act.kind === 'resumes' ? clearControlRequest(store) : sendControlRequest(store, 'cancel')).then(start, notTold);
        return;
      }
      case 'edits-config':
        config = act.config;
        return;
      case 'starts-another':
        startAnother(act.node);
        return;
      default:
        act satisfies never;
    }
  };
  const hooks: ShellHooks[] = [];
  const agent: SimAgent<ScenarioEnding> = new SimAgent({
    world,
    clock,
    ownNode: scenario.ownNode,
    hooks,
    main: async (ports) => {
      // It is not started again after its run has ended: it has no `unfinished` for the boot unit to find (systemd/proxroll-resume.service).
      if (journal.some(({ by, event }) => by === scenario.ownNode && event.type === 'run.finished')) return { kind: 'finished' };
      stop = new AbortController();
      away = false;
      startsMs.push(clock.now());
      const { only, approved, trigger } = scenario;
      const life: AgentProcessContext = {
        config,
        only,
        stop: stop.signal,
        say,
        onEvent,
        onApproval,
        ...omitUndefined({ approved, trigger }),
      };
      const ending = await main(ports, life).catch((error: unknown): ScenarioEnding => {
        const why = error instanceof Error ? error.message : String(error);
        say(`ended with an error: ${why}`);
        return { kind: 'failed', why };
      });
      away = ending.kind === 'leaving';
      return away ? await new Promise<never>(() => undefined) : ending;
    },
    isOver: (ending) => {
      if (ending.kind === 'finished' || ending.kind === 'abandoned') return true;
      // What strikes once all tries are used up, in a life that the scenario itself began, is mended like all else.
      const isNew = patienceIsOver && !hasFailed && ending.kind === 'failed';
      if (options.patience !== undefined && (late < options.patience.times || isNew)) {
        if (isNew) hasFailed = true;
        patienceIsOver = false;
        setbacks.push(ending);
        startAgain(options.patience, ending);
        return false;
      }
      patienceIsOver = true;
      if (!triggers.waiting || (ending.kind !== 'paused' && ending.kind !== 'failed')) return true;
      waiting = ending;
      return false;
    },
  });
  /** A person leaves an agent that is at work, and waits for a node that is dark; what ended later is waited for on its own. */
  const startAgain = (patience: ResumePolicy, ending: ScenarioEnding): void => {
    const ended = setbacks.length;
    world.timers.after(patience.afterMs, () => {
      if (patienceIsOver || setbacks.length !== ended) return;
      if (!agent.alive) {
        // Only their own tries wear them out: a fault may have its service started by others.
        if (clock.elapsed() >= (patience.forgivesMs ?? 0)) late++;
        patience.mends?.(scene, ending);
        agent.start();
      }
      startAgain(patience, ending);
    });
  };
  /** Peers say that its node is not back. Whoever finds that node up, with a reboot that never came, starts it again. */
  const heedGuard = ({ afterMs }: ResumePolicy): void => {
    world.timers.after(afterMs, () => {
      if (!away || !world.node(scenario.ownNode).alive) return;
      agent.kill();
      agent.start();
    });
  };
  /** It has a disk of its own, and nobody starts it again. */
  const startAnother = (node: string): void => {
    const sayThere = (line: string): void => say(`(on ${node}) ${line}`);
    const other = new SimAgent({
      world,
      clock,
      ownNode: node,
      main: async (ports, start) =>
        start > 1
          ? undefined
          : main(ports, {
              config,
              only: [],
              stop: new AbortController().signal,
              say: sayThere,
              onEvent: (event, line) => {
                sayThere(line);
                journaled(node, event);
              },
            }),
    });
    other.start();
  };
  const scene: FaultContext = { world, agent: agent as SimAgent<unknown>, calls, person };
  hooks.push(...(options.hooks ?? []).map((hook) => hook(scene)), calls);
  /** Fallen due, and not struck before their delay is over. */
  const delayed = new Set<ScenarioAction>();
  const fire = (deeds: readonly ScenarioAction[]): void => {
    for (const deed of deeds) {
      const { when, fault } = deed;
      if (when.afterMs === 0) {
        injectFault(scene, fault);
        continue;
      }
      delayed.add(deed);
      world.timers.after(when.afterMs, () => {
        delayed.delete(deed);
        injectFault(scene, fault);
      });
    }
  };
  const journaled = (by: string, event: RunEvent): void =>
    void journal.push({ at: world.log.entries.length, atMs: clock.now(), wallMs: clock.now() + agent.clockAheadMs, by, event });
  const onEvent = (event: RunEvent, line: string): void => {
    print('agent', line);
    journaled(scenario.ownNode, event);
    fire(triggers.ofRun(event));
  };
  world.log.listen((fact) => {
    if (fact.told) print(fact.subject, fact.text);
    if (getStepCausingEvent(fact.event) !== undefined) holders.set(fact.index, world.pmxcfs.made.get(lockPath)?.owner);
    if (fact.event.type === 'guard.spoke' && fact.event.awaited === scenario.ownNode && options.patience !== undefined)
      heedGuard(options.patience);
    fire(triggers.ofFact(fact.event));
  });

  fire(triggers.atStart());
  agent.start();
  const ending = await clock.drive(agent.done, options.limitMs ?? dayMs).catch((error: unknown): ScenarioEnding => {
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
    finished: ending.kind === 'finished',
    endMs: clock.now(),
    stuck: ending.kind === 'stuck',
    startsMs,
    admission: { isTimer: scenario.trigger === 'timer', approvals },
    config: configSchema.parse(scenario.config),
    onDisk: {
      by: scenario.ownNode,
      text: [...agent.disk.files].flatMap(([path, text]) => (path.endsWith('/journal.jsonl') ? [text] : [])).join(''),
    },
    printed: `${log.join('\n')}${[...agent.disk.files.values()].join('\n')}`,
  };
  const problems = [
    ...listBrokenInvariants(history),
    ...listUnmetExpectations(world, ending, scenario.expect),
    ...[...triggers.unfired, ...[...delayed].map(({ when }) => when.text)].map(
      (text) => `'${text}' never happened, so its fault proves nothing`,
    ),
    ...calls.unstruck.map((title) => `'${title}' met no call, so it proves nothing`),
  ];
  return { ending, setbacks, log, problems, world, calls: agent.calls, writes: agent.disk.writes, tookMs: clock.elapsed() };
}

function formatElapsedTime(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  return [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60].map((part) => `${part}`.padStart(2, '0')).join(':');
}
