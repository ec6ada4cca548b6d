/**
 * Exhaustive where chance is wasteful: one scenario again and again, each time with one fault at one call
 * across the shell, or at one write to the state folder. A run that pauses is started again by a patient person, and must
 * then end as the scenario demands, with no invariant broken.
 */
import { configSchema } from '../src/config/schema.ts';
import { getGuestPolicy } from '../src/model/guests/evacuation-method.ts';
import { agentFaults } from '../sim/faults/agent.ts';
import { type Fault, type FaultContext, injectFault } from '../sim/faults/fault.ts';
import { nodeFaults } from '../sim/faults/node.ts';
import { createSimOperator } from '../sim/scenario/operator.ts';
import { runScenario } from '../sim/scenario/runner.ts';
import type { AgentMain, ScenarioResult } from '../sim/scenario/runner.ts';
import type { ResumePolicy } from '../sim/scenario/runner-types.ts';
import type { ScenarioExpectations, Scenario } from '../sim/scenario/scenario.ts';
import type { ShellCall, ShellHooks, ShellHookVerdict } from '../sim/runtime/shell.ts';
import { TurnWatch, type Turn } from './turns.ts';

export interface SweepFault {
  readonly title: string;
  /** What is counted, over all lives of the agent. */
  readonly counts: 'calls' | 'writes';
  /** Strikes at the first call or write that is the one. */
  readonly at: (isIt: IsIt) => (scene: FaultContext) => ShellHooks;
  /**
   * What it does by itself, and therefore nobody is asked about: with `power` and `peer` a node boots; with any guests stop that need not
   * (a container whose move failed), and the HA manager may leave its guests where it took them.
   */
  readonly harms?: 'link' | 'power' | 'peer';
  /** Which places it strikes at when not every one is tried; `states` or `writes` unless given. */
  readonly among?: readonly Turn[];
}

/** A call or write, by all that tells it from the others. */
interface Counted {
  /** Over all lives, from 1. */
  readonly count: number;
  readonly elapsedMs: number;
  readonly changes: boolean;
}
type IsIt = (one: Counted) => boolean;

export interface SweepCase {
  readonly fault: SweepFault;
  readonly count: number;
}

/** The first call or write from that moment of the run on. */
export interface SweepMoment {
  readonly fault: SweepFault;
  readonly fromMs: number;
}

export interface SweepResult {
  readonly rehearsal: ScenarioResult;
  /** The call or write that was struck, from 1; 0 when the run was over before. */
  readonly count: number;
  /** What it should not have shown, a line each; empty when all is well. */
  readonly wrong: readonly string[];
}

const soonMs = 5_000;
const laterMs = 300_000;
const outageMs = 60_000;
/** Guests of a node that lost its power start one after the other. */
const settleMs = 120_000;

export const sweepFaults: readonly SweepFault[] = [
  { title: 'killed before, back at once', counts: 'calls', at: (isIt) => kill(isIt, 'before', soonMs) },
  { title: 'killed before, back later', counts: 'calls', at: (isIt) => kill(isIt, 'before', laterMs) },
  { title: 'killed after, back at once', counts: 'calls', at: (isIt) => kill(isIt, 'after', soonMs), among: ['deeds'] },
  { title: 'killed after, back later', counts: 'calls', at: (isIt) => kill(isIt, 'after', laterMs), among: ['deeds'] },
  { title: 'refused', counts: 'calls', at: (isIt) => once(isIt, 'before', (_scene, one) => refusal(one)), among: ['states', 'deeds'] },
  { title: 'answer lost', counts: 'calls', at: (isIt) => once(isIt, 'after', () => lost), among: ['states', 'deeds'] },
  { title: 'link cut for a minute', counts: 'calls', at: cutLink, harms: 'link' },
  { title: 'own node power cut', counts: 'calls', at: cutOwnPower, harms: 'power' },
  { title: 'peer power cut', counts: 'calls', at: cutPeerPower, harms: 'peer' },
  { title: 'disk full', counts: 'writes', at: atWrite(agentFaults.diskFull()) },
  // Between two writes there may be no call.
  { title: 'killed as it writes', counts: 'writes', at: atWrite(agentFaults.kill(soonMs)) },
];

/**
 * Every fault at every place where it can strike, in their order.
 * @param known the ways that scenarios before this one went (`turns.ts`), to take only places at which it finds something new; without it all are taken
 */
export async function sweepCases(scenario: Scenario, main: AgentMain, known?: Set<string>): Promise<readonly SweepCase[]> {
  const watch = new TurnWatch(scenario, known ?? new Set());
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

/** One rehearsal with one fault. */
export async function sweepOne(scenario: Scenario, main: AgentMain, place: SweepCase | SweepMoment): Promise<SweepResult> {
  const { fault } = place;
  const onlyDeeds = fault.among !== undefined && !fault.among.includes('states');
  let count = 0;
  const isIt: IsIt = (one) => {
    const is = 'count' in place ? one.count === place.count : one.elapsedMs >= place.fromMs && (one.changes || !onlyDeeds);
    if (is) ({ count } = one);
    return is;
  };
  const expect = fault.harms === undefined ? scenario.expect : withoutHarm(scenario, fault.harms);
  const rehearsal = await runScenario({ ...scenario, expect }, main, {
    hooks: [fault.at(isIt)],
    resumePolicy: patience(scenario),
    settleMs,
  });
  return { rehearsal, count, wrong: wrongIn(rehearsal, scenario, fault) };
}

/**
 * Where a scenario has faults of its own, or means the run to end otherwise than well, another fault may change what comes of it;
 * then the run must still end, and nothing may be broken. So it is where the power of
 * nodes is cut, and with it guests stop that nobody starts again, or that the HA manager takes elsewhere.
 */
function wrongIn(
  { ending, problems, earlierEndings: setbacks }: ScenarioResult,
  { expect, world, do: deeds }: Scenario,
  { harms }: SweepFault,
): readonly string[] {
  // One whose disk another guest serves may fail to start with its node, and nobody tries again.
  const isServed = Object.values(world.storages ?? {}).some(({ servedBy }) => servedBy !== undefined);
  const stayDown =
    (harms === 'peer' || harms === 'power') &&
    (isServed || Object.values(world.guests ?? {}).some(({ onBoot, ha }) => onBoot === false || (harms === 'peer' && ha !== undefined)));
  // A pause starts the guests again that were stopped for a node, and the run stops them once more when it goes on.
  if (expect.run === 'finished' && deeds.length === 0 && !stayDown)
    return setbacks.length === 0 ? problems : problems.filter((text) => !/: interruptions is \d+, expected \d+$/.test(text));
  const broken = problems.filter((text) => text.startsWith('invariant'));
  return ['stuck', 'failed'].includes(ending.kind) && 'why' in ending ? [`the end is ${ending.kind} (${ending.why})`, ...broken] : broken;
}

/** A person who looks after ten minutes, does what the pause says, and resumes; and who loses patience after the longest that a scenario keeps a run waiting. */
function patience({ config }: Scenario): ResumePolicy {
  return { afterMs: 600_000, times: 8, repair: createSimOperator(config) };
}

function withoutHarm({ expect, world, config }: Scenario, harm: 'link' | 'power' | 'peer'): ScenarioExpectations {
  const settings = configSchema.parse(config);
  // One that is shut down for its way and cannot go on is started where it is; it is not interrupted again for the way home.
  const elsewhere = Object.entries(world.guests ?? {}).filter(
    ([vmid, { ha, tags = [], shutdownMs }]) =>
      ha !== undefined || shutdownMs !== undefined || getGuestPolicy({ vmid: Number(vmid), tags }, settings) === 'restart',
  );
  const uncounted = { interruptions: undefined };
  return {
    ...expect,
    nodes: forEach(expect.nodes, harm === 'link' ? {} : { reboots: undefined }),
    guests: {
      ...forEach(expect.guests, uncounted),
      ...Object.fromEntries(
        elsewhere.map(([vmid]) => [vmid, { ...expect.guests?.[vmid], ...uncounted, 'at-home': undefined, on: undefined }]),
      ),
    },
  };
}

function forEach(states: Readonly<Record<string, object>> | undefined, change: object): Record<string, object> {
  return Object.fromEntries(Object.entries(states ?? {}).map(([name, state]) => [name, { ...state, ...change }]));
}

type When = 'before' | 'after';
type Hooked = (scene: FaultContext, call: ShellCall, count: number) => ShellHookVerdict | undefined;

const lost: ShellHookVerdict = { do: 'fail', kind: 'no-answer', detail: 'the simulator lost the answer' };

/** A connection is refused; on the own node there is none, and the command fails instead. */
function refusal({ own, commands }: ShellCall): ShellHookVerdict {
  if (!own) return { do: 'fail', kind: 'unreachable', detail: 'the simulator refused it' };
  return {
    do: 'answer',
    answers: commands.map(() => ({ exitCode: 1, stdout: '', stderr: 'cannot fork: Resource temporarily unavailable\n' })),
  };
}

/** Counts calls across all lives: a shell counts only its own. */
function once(isIt: IsIt, when: When, act: Hooked): (scene: FaultContext) => ShellHooks {
  return (scene) => {
    const beganMs = scene.world.timers.now();
    let seen = 0;
    let struck = false;
    const strikes = (call: ShellCall): ShellHookVerdict | undefined => {
      seen++;
      const changes = call.commands.some(({ effect }) => effect === 'changes');
      if (struck || !isIt({ count: seen, elapsedMs: scene.world.timers.now() - beganMs, changes })) return undefined;
      struck = true;
      return act(scene, call, seen);
    };
    return when === 'before' ? { before: strikes } : { after: strikes };
  };
}

function kill(isIt: IsIt, when: When, backMs: number): (scene: FaultContext) => ShellHooks {
  return once(isIt, when, (scene) => {
    injectFault(scene, agentFaults.kill(backMs));
    return { do: 'never' };
  });
}

function cutLink(isIt: IsIt): (scene: FaultContext) => ShellHooks {
  return once(isIt, 'before', (scene, { host }) => {
    if (scene.world.findNode(host) === undefined) return undefined;
    injectFault(scene, nodeFaults.losesLink(host));
    scene.world.timers.after(outageMs, () => injectFault(scene, nodeFaults.getsLink(host)));
    return undefined;
  });
}

/** The plug is pulled and put back; the node boots, and its boot starts the agent again. */
function cutOwnPower(isIt: IsIt): (scene: FaultContext) => ShellHooks {
  return once(isIt, 'before', (scene) => {
    injectFault(scene, nodeFaults.powerCycles(scene.agent.ownNode));
    return { do: 'never' };
  });
}

/** The same for the node that is asked; while the own one is asked, for the others in turn. */
function cutPeerPower(isIt: IsIt): (scene: FaultContext) => ShellHooks {
  return once(isIt, 'before', (scene, { host, own }, count) => {
    const peers = scene.world.nodes.map(({ name }) => name).filter((name) => name !== scene.agent.ownNode);
    const struck = own ? peers[count % peers.length] : scene.world.findNode(host)?.name;
    if (struck !== undefined) injectFault(scene, nodeFaults.powerCycles(struck));
    return undefined;
  });
}

function atWrite(fault: Fault): SweepFault['at'] {
  return (isIt) => (scene) => {
    const beganMs = scene.world.timers.now();
    let struck = false;
    scene.agent.disk.onWrite = (count) => {
      if (struck || !isIt({ count, elapsedMs: scene.world.timers.now() - beganMs, changes: true })) return;
      struck = true;
      injectFault(scene, fault);
    };
    return {};
  };
}
