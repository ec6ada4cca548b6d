/**
 * A sweep tests faults exhaustively instead of randomly. It repeats one scenario, each time injecting one fault at one shell call or one
 * write to the state folder. A simulated operator resumes every pause. The run must end as the scenario expects and violate no invariant.
 */
import { configSchema } from '../../src/config/schema.ts';
import { getGuestPolicy } from '../../src/model/guest-policies/evacuation-method.ts';
import { specToSelectableGuest } from '../../sim/rehearsal/selectable-guest.ts';
import { agentFaults } from '../../sim/faults/agent.ts';
import { aptFaults } from '../../sim/faults/apt.ts';
import { operatorFaults } from '../../sim/faults/operator.ts';
import { createWindowWait } from '../../sim/scenario/window-wait.ts';
import { listCancellationProblems } from '../seed-generators/cancelled-runs.ts';
import { type Fault, type FaultContext, injectFault } from '../../sim/faults/fault.ts';
import { nodeFaults } from '../../sim/faults/node.ts';
import type { PrintedProblem } from '../../sim/operator/advice.ts';
import { SimOperator } from '../../sim/operator/operator.ts';
import { runScenario } from '../../sim/scenario/runner.ts';
import type { AgentMain, ScenarioResult } from '../../sim/scenario/runner.ts';
import type { ResumePolicy, ScenarioEnding } from '../../sim/scenario/runner-types.ts';
import type { ScenarioExpectations, Scenario } from '../../sim/scenario/scenario.ts';
import type { ShellCall, ShellHooks, ShellHookVerdict } from '../../sim/runtime/shell.ts';
import { InjectionPointCollector, type InjectionPointKind, watchUpgrades } from './injection-points.ts';
import { silentFaults } from '../../sim/faults/silent-damage.ts';

export interface SweepFault {
  readonly title: string;
  /** Whether the fault is injected at shell calls or at writes. They are counted across all restarts of proxroll. */
  readonly counts: 'calls' | 'writes';
  /** Injects the fault at the first call or write that matches the predicate. */
  readonly at: (isTarget: TargetPredicate) => (context: FaultContext) => ShellHooks;
  /**
   * The damage that the fault itself causes, which the expectations must tolerate. `power` and `peer` reboot a node. All three can stop a
   * guest (such as a container whose migration failed), and the HA manager may leave guests on other nodes.
   */
  readonly harms?: 'link' | 'power' | 'peer';
  /** True if the fault changes what there is to do, so that the scenario's expectations about the nodes and guests do not apply. */
  readonly changesOutcome?: true;
  /** The maintenance windows that the fault needs, in UTC. A scenario that has its own keeps them. */
  readonly windows?: readonly string[];
  /** The kinds of injection points to use when duplicates are skipped. The default is `states` or `writes`, depending on `counts`. */
  readonly among?: readonly InjectionPointKind[];
}

/** Identifies a shell call or a write. */
interface CallOrWrite {
  /** Its number, counted from 1 across all restarts of proxroll. */
  readonly count: number;
  readonly elapsedMs: number;
  readonly changes: boolean;
}
type TargetPredicate = (one: CallOrWrite) => boolean;

export interface SweepCase {
  readonly fault: SweepFault;
  readonly count: number;
}

/** Targets the first call or write at or after this time in the run. */
export interface SweepMoment {
  readonly fault: SweepFault;
  readonly fromMs: number;
}

export interface SweepResult {
  readonly rehearsal: ScenarioResult;
  /** The number of the call or write that got the fault, counted from 1. It is 0 if the run ended before that. */
  readonly count: number;
  /** One line per problem. The list is empty if the run passed. */
  readonly wrong: readonly string[];
}

const soonMs = 5_000;
const laterMs = 300_000;
const outageMs = 60_000;
/** This allows time for the guests of a node that lost power, which start one after another. */
const settleMs = 120_000;

/** Every scenario starts on a Sunday at 04:00 UTC. */
const sweepWindows = ['daily 04:00-06:00', 'daily 07:00-03:00'];
const dayMs = 86_400_000;
const windowEndOfDayMs = 6 * 3_600_000;

export const sweepFaults: readonly SweepFault[] = [
  { title: 'killed before, back at once', counts: 'calls', at: (isTarget) => kill(isTarget, 'before', soonMs) },
  { title: 'killed before, back later', counts: 'calls', at: (isTarget) => kill(isTarget, 'before', laterMs) },
  { title: 'killed after, back at once', counts: 'calls', at: (isTarget) => kill(isTarget, 'after', soonMs), among: ['changes'] },
  { title: 'killed after, back later', counts: 'calls', at: (isTarget) => kill(isTarget, 'after', laterMs), among: ['changes'] },
  {
    title: 'refused',
    counts: 'calls',
    at: (isTarget) => injectOnce(isTarget, 'before', (_context, one) => refuseCall(one)),
    among: ['states', 'changes'],
  },
  {
    title: 'answer lost',
    counts: 'calls',
    at: (isTarget) => injectOnce(isTarget, 'after', () => lostResponse),
    among: ['states', 'changes'],
  },
  { title: 'link cut for a minute', counts: 'calls', at: cutLink, harms: 'link' },
  { title: 'own node power cut', counts: 'calls', at: cutOwnPower, harms: 'power' },
  { title: 'peer power cut', counts: 'calls', at: cutPeerPower, harms: 'peer' },
  { title: 'disk full', counts: 'writes', at: injectAtWrite(agentFaults.diskFull()) },
  // Writes need their own kill fault, because there may be no shell call between two writes.
  { title: 'killed as it writes', counts: 'writes', at: injectAtWrite(agentFaults.kill(soonMs)) },
  { title: 'paused', counts: 'calls', at: injectAtCall(() => operatorFaults.acts({ kind: 'pauses' })), among: ['states', 'waits'] },
  { title: 'cancelled', counts: 'calls', at: injectAtCall(() => operatorFaults.acts({ kind: 'stops' })), among: ['states', 'waits'] },
  { title: 'repository moves', counts: 'calls', at: injectAtCall(publishNewManager), changesOutcome: true },
  { title: 'window closes', counts: 'calls', at: injectAtCall(closeWindow), among: ['states', 'waits'], windows: sweepWindows },
  { title: 'paused twice in an upgrade', counts: 'calls', at: pauseTwiceInUpgrade, among: ['upgrades'], harms: 'peer' },
];

/**
 * Lists every fault at every point where it can be injected, in order.
 * @param known Hashes of the execution paths of earlier scenarios. If given, duplicate points are skipped (see `injection-points.ts`).
 */
export async function listSweepCases(scenario: Scenario, main: AgentMain, known?: Set<string>): Promise<readonly SweepCase[]> {
  const watch = new InjectionPointCollector(scenario, known ?? new Set());
  const counted = await runScenario(scenario, main, { hooks: [watch.hook] });
  return sweepFaults.flatMap((fault) => {
    const { counts, among = [counts === 'writes' ? 'writes' : 'states'] } = fault;
    const turns = [...new Set(among.flatMap((turn) => [...watch.turns[turn]]))].sort((a, b) => a - b);
    return (known === undefined ? upTo(counted[counts]) : turns).map((count) => ({ fault, count }));
  });
}

function upTo(size: number): readonly number[] {
  return Array.from({ length: size }, (_, index) => index + 1);
}

/** Runs the scenario with one injected fault. */
export async function runScenarioWithFault(scenario: Scenario, main: AgentMain, place: SweepCase | SweepMoment): Promise<SweepResult> {
  const { fault } = place;
  const onlyChanges = fault.among?.every((kind) => kind === 'changes') === true;
  let count = 0;
  const isTarget: TargetPredicate = (one) => {
    const is = 'count' in place ? one.count === place.count : one.elapsedMs >= place.fromMs && (one.changes || !onlyChanges);
    if (is) ({ count } = one);
    return is;
  };
  // Any fault may cost time.
  const expect = { ...(fault.harms === undefined ? scenario.expect : relaxExpectations(scenario, fault.harms)), logs: [], takes: [] };
  const addsWindows = fault.windows !== undefined && !hasOwnWindows(scenario);
  const config = addsWindows ? { ...scenario.config, windows: fault.windows, time_zone: 'UTC' } : scenario.config;
  const rehearsal = await runScenario({ ...scenario, config, expect: fault.changesOutcome === true ? { run: expect.run } : expect }, main, {
    hooks: [fault.at(isTarget)],
    resumePolicy: {
      ...buildResumePolicy(config, expect.run === 'blocked'),
      ...(addsWindows ? { getWindowWaitMs: createWaitUnlessNodeIsOff(config) } : {}),
    },
    settleMs,
  });
  return { rehearsal, count, wrong: findProblems(rehearsal, scenario, fault) };
}

function hasOwnWindows({ config }: Scenario): boolean {
  return 'windows' in config || Object.values(configSchema.parse(config).schedules).some(({ windows }) => windows !== undefined);
}

/** The timer puts a run off from window to window while a node is off, so the operator has to step in. */
function createWaitUnlessNodeIsOff(config: Scenario['config']): NonNullable<ResumePolicy['getWindowWaitMs']> {
  const getWaitMs = createWindowWait(config);
  return (context, ending) => {
    const headline = ending.kind === 'paused' ? ending.headline : undefined;
    return context.world.nodes.some(({ name, alive }) => !alive && headline === `${name} is offline`)
      ? undefined
      : getWaitMs(context, ending);
  };
}

/**
 * Returns the problems of a run. If the scenario has its own faults or does not expect the run to finish, an extra fault may change the
 * outcome; then the run only has to end without violating an invariant. The same applies if a power cut stops guests that nothing restarts,
 * or that the HA manager moves elsewhere.
 */
function findProblems(
  result: ScenarioResult,
  { expect, world, drain, days, do: allActions }: Scenario,
  { title, harms }: SweepFault,
): readonly string[] {
  const { ending, problems, earlierEndings, cancelledAt } = result;
  const broken = problems.filter((text) => text.startsWith('invariant'));
  // The last action of a drain scenario ends the maintenance, so it does not count as a fault.
  const actions = drain === undefined ? allActions : allActions.slice(0, -1);
  // A hook that fails in the scenario stays due, and the cancelled run must list it.
  const hasHookFailed = result.log.some((line) => /hook \S+ after .*: (failed with exit code|printed more than)/.test(line));
  const hasOwnFault = actions.length > 0 || hasHookFailed || expect.run !== 'finished';
  // A request to shut down cannot be withdrawn, so the cancelled run must list a guest that has not obeyed it.
  const mayLeave = (leftover: string): boolean =>
    hasOwnFault || world.guests?.[Number(/^(?:vm|ct) (\d+) .*asked to shut down/.exec(leftover)?.[1])]?.shutdownMs === 'never';
  if (title === 'cancelled' && cancelledAt !== undefined)
    return [...broken, ...listCancellationProblems(result, mayLeave, days !== undefined)];
  // A guest whose disk is served by another guest may fail to start when its node boots, and nothing retries the start.
  const isServed = Object.values(world.storages ?? {}).some(({ servedBy }) => servedBy !== undefined);
  const stayDown =
    (harms === 'peer' || harms === 'power') &&
    (isServed || Object.values(world.guests ?? {}).some(({ onBoot, ha }) => onBoot === false || (harms === 'peer' && ha !== undefined)));
  // A client works at a fixed time, so a delayed run may find the server busy before it has stopped any guest.
  const hasClientWork = Object.values(world.machines ?? {}).some(({ work = [] }) => work.length > 0);
  const due = hasClientWork ? problems.filter((text) => !/: interruptions is 0, expected \d+$/.test(text)) : problems;
  // Nobody answers a pause in a scenario with `days`, and they may end before the next window. A power cut during the trial of a kernel
  // looks like its crash.
  const mayStayPaused = (one: ScenarioEnding): boolean =>
    one.kind === 'paused' &&
    (title === 'window closes'
      ? one.code === 'window.closed'
      : (harms === 'peer' || harms === 'power') && /^kernel \S+ has failed/.test(one.headline ?? ''));
  if (days !== undefined && mayStayPaused(ending)) return due.filter((text) => !text.startsWith('run: the outcome is paused'));
  // A person's pause also holds up the other schedules.
  if (days !== undefined && title === 'paused' && ending.kind === 'paused' && ending.code === 'asked') return broken;
  if (days !== undefined && title === 'paused twice in an upgrade' && ending.kind === 'paused') return broken;
  // A pause restarts the guests that were stopped for a node, and the resumed run stops them again.
  if (expect.run === 'finished' && actions.length === 0 && !stayDown)
    return earlierEndings.length === 0 ? due : due.filter((text) => !/: interruptions is \d+, expected \d+$/.test(text));
  return ['stuck', 'failed'].includes(ending.kind) && 'why' in ending ? [`the end is ${ending.kind} (${ending.why})`, ...broken] : broken;
}

/**
 * The simulated operator follows a pause's advice after ten minutes and resumes. Eight attempts outlast the longest wait in any scenario.
 */
function buildResumePolicy(config: Scenario['config'], expectsRefusal: boolean): ResumePolicy {
  const operator = new SimOperator(config);
  // A scenario about a refusal must end with it, so the operator leaves its blockers in place.
  const isAnswered = ({ kind }: PrintedProblem): boolean => kind !== 'blocker' || !expectsRefusal;
  return { afterMs: 600_000, times: 8, repair: (context, _ending, problems) => operator.respond(context, problems.filter(isAnswered)) };
}

function relaxExpectations({ expect, world, config }: Scenario, harm: 'link' | 'power' | 'peer'): ScenarioExpectations {
  const settings = configSchema.parse(config);
  // A failed migration is retried with another target, and a guest cannot return from there if that node runs a newer release.
  const hasMixedReleases = new Set(Object.values(world.nodes).map(({ pve }) => pve ?? 9)).size > 1;
  // If a guest was shut down for a move that cannot continue, it is started where it is and not interrupted again to move it back.
  const elsewhere = Object.entries(world.guests ?? {}).filter(
    ([vmid, spec]) =>
      hasMixedReleases ||
      spec.ha !== undefined ||
      spec.shutdownMs !== undefined ||
      getGuestPolicy(specToSelectableGuest(Number(vmid), spec), settings) === 'restart',
  );
  const uncounted = { interruptions: undefined };
  return {
    ...expect,
    nodes: harm === 'link' ? { ...expect.nodes } : relaxNodesAfterPowerCut(expect.nodes),
    guests: {
      ...overrideEach(expect.guests, uncounted),
      ...Object.fromEntries(
        elsewhere.map(([vmid]) => [vmid, { ...expect.guests?.[vmid], ...uncounted, 'at-home': undefined, on: undefined }]),
      ),
    },
  };
}

/** A power cut adds a reboot, and restarts the Ceph daemons that a scenario expects to stay on old code. */
function relaxNodesAfterPowerCut(nodes: ScenarioExpectations['nodes'] = {}): Record<string, object> {
  return Object.fromEntries(
    Object.entries(nodes).map(([name, state]) => [
      name,
      { ...state, reboots: undefined, ...(state['outdated-ceph-daemons'] === 0 ? {} : { 'outdated-ceph-daemons': undefined }) },
    ]),
  );
}

function overrideEach(states: Readonly<Record<string, object>> | undefined, change: object): Record<string, object> {
  return Object.fromEntries(Object.entries(states ?? {}).map(([name, state]) => [name, { ...state, ...change }]));
}

type When = 'before' | 'after';
type FaultHook = (context: FaultContext, call: ShellCall, count: number) => ShellHookVerdict | undefined;

const lostResponse: ShellHookVerdict = { do: 'fail', kind: 'no-answer', detail: 'the simulator lost the answer' };

/** Refuses the connection. The local node needs no connection, so its commands fail instead. */
function refuseCall({ own, commands }: ShellCall): ShellHookVerdict {
  if (!own) return { do: 'fail', kind: 'unreachable', detail: 'the simulator refused it' };
  return {
    do: 'answer',
    answers: commands.map(() => ({ exitCode: 1, stdout: '', stderr: 'cannot fork: Resource temporarily unavailable\n' })),
  };
}

/** Calls are counted here because the count must continue across restarts, and each process has a new shell. */
function injectOnce(isTarget: TargetPredicate, when: When, act: FaultHook): (context: FaultContext) => ShellHooks {
  return (context) => {
    const beganMs = context.world.timers.now();
    let seen = 0;
    let injected = false;
    const injectIfTarget = (call: ShellCall): ShellHookVerdict | undefined => {
      seen++;
      const changes = call.commands.some(({ effect }) => effect === 'changes');
      if (injected || !isTarget({ count: seen, elapsedMs: context.world.timers.now() - beganMs, changes })) return undefined;
      injected = true;
      return act(context, call, seen);
    };
    return when === 'before' ? { before: injectIfTarget } : { after: injectIfTarget };
  };
}

function kill(isTarget: TargetPredicate, when: When, backMs: number): (context: FaultContext) => ShellHooks {
  return injectOnce(isTarget, when, (context) => {
    injectFault(context, agentFaults.kill(backMs));
    return { do: 'never' };
  });
}

function cutLink(isTarget: TargetPredicate): (context: FaultContext) => ShellHooks {
  return injectOnce(isTarget, 'before', (context, { host }) => {
    if (context.world.findNode(host) === undefined) return undefined;
    injectFault(context, nodeFaults.losesLink(host));
    context.world.timers.after(outageMs, () => injectFault(context, nodeFaults.getsLink(host)));
    return undefined;
  });
}

/** Power-cycles the local node. Its next boot starts proxroll again. */
function cutOwnPower(isTarget: TargetPredicate): (context: FaultContext) => ShellHooks {
  return injectOnce(isTarget, 'before', (context) => {
    injectFault(context, nodeFaults.powerCycles(context.agent.ownNode));
    return { do: 'never' };
  });
}

/** Power-cycles the node that receives the call. For calls to the local node, the other nodes take turns. */
function cutPeerPower(isTarget: TargetPredicate): (context: FaultContext) => ShellHooks {
  return injectOnce(isTarget, 'before', (context, { host, own }, count) => {
    const peers = context.world.nodes.map(({ name }) => name).filter((name) => name !== context.agent.ownNode);
    const victim = own ? peers[count % peers.length] : context.world.findNode(host)?.name;
    if (victim !== undefined) injectFault(context, nodeFaults.powerCycles(victim));
    return undefined;
  });
}

/** Interrupts an upgrade, and then the run that resumes it. A machine that is no node never pauses a run, so the operator does that twice. */
function pauseTwiceInUpgrade(isTarget: TargetPredicate): (context: FaultContext) => ShellHooks {
  return (context) => {
    const { world, agent } = context;
    const upgrading = watchUpgrades(world);
    const pause = (): void => injectFault(context, operatorFaults.acts({ kind: 'pauses' }));
    const interrupt: FaultHook = () => {
      const node = world.nodes.find(({ name }) => upgrading.has(name));
      if (node !== undefined) damageAndHoldNode(node.name, context);
      else {
        pause();
        const { starts } = agent;
        agent.disk.onWrite = () => {
          if (agent.starts === starts || !isJustResumed(context)) return;
          agent.disk.onWrite = () => undefined;
          world.timers.after(0, pause);
        };
      }
      return agent.alive ? undefined : { do: 'never' };
    };
    return injectOnce((one) => upgrading.size > 0 && isTarget(one), 'before', interrupt)(context);
  };
}

function isJustResumed({ agent }: FaultContext): boolean {
  return [...agent.disk.files].some(
    ([path, text]) => path.endsWith('/journal.jsonl') && text.lastIndexOf('"run.resumed"') > text.lastIndexOf('"run.paused"'),
  );
}

/**
 * The power cut causes the first pause, and the hold causes the second, right before the upgrade is repeated. A service also fails after
 * this boot and the next, which the run notices only if it has kept the node's baseline.
 */
function damageAndHoldNode(name: string, context: FaultContext): void {
  const { world } = context;
  const service = 'smartmontools';
  injectFault(context, nodeFaults.powerCycles(name));
  injectFault(context, operatorFaults.holdsNode(name, 'checking the power supply'));
  const stopListening = world.log.listen(({ event }) => {
    if (event.type !== 'node.up' || event.node !== name) return;
    stopListening();
    injectFault(context, silentFaults.failsService(name, service));
    const node = world.node(name);
    node.nextBoot = { ...node.nextBoot, failedUnits: [service] };
  });
}

function injectAtCall(createFault: (context: FaultContext) => Fault): SweepFault['at'] {
  return (isTarget) =>
    injectOnce(isTarget, 'before', (context) => {
      injectFault(context, createFault(context));
      return context.agent.alive ? undefined : { do: 'never' };
    });
}

function publishNewManager({ world, agent }: FaultContext): Fault {
  const { pve } = world.node(agent.ownNode);
  const nodes = world.nodes.filter((node) => node.pve === pve);
  // apt would ignore a version below the one that is already pending.
  const gets93 = nodes.some(({ spec }) => spec.pending?.some(({ name, to }) => name === 'pve-manager' && to.startsWith('9.3.')) === true);
  const release = pve === 8 ? '8.4' : gets93 ? '9.3' : '9.1';
  return aptFaults.published(
    nodes.map(({ name }) => name),
    [{ name: 'pve-manager', to: `${release}.99` }],
  );
}

/**
 * Sets the clocks forward to the end of the first window, because a run would not begin any work if the end were near. The simulated HA
 * status ignores the nodes' clocks and would look stale, so in a cluster with HA the process is down until then instead.
 */
function closeWindow({ world }: FaultContext): Fault {
  const leftMs = Math.max(0, windowEndOfDayMs - (world.timers.now() % dayMs));
  return world.ha.services.all.length > 0 ? agentFaults.kill(leftMs) : agentFaults.clockJumps(leftMs);
}

function injectAtWrite(fault: Fault): SweepFault['at'] {
  return (isTarget) => (context) => {
    const beganMs = context.world.timers.now();
    let injected = false;
    context.agent.disk.onWrite = (count) => {
      if (injected || !isTarget({ count, elapsedMs: context.world.timers.now() - beganMs, changes: true })) return;
      injected = true;
      injectFault(context, fault);
    };
    return {};
  };
}
