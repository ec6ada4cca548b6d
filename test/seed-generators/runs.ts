/**
 * Randomized testing for combinations that are too numerous to enumerate. A seed selects a world, a configuration and a set of faults. In
 * the first phase, faults occur for two simulated hours; the run may pause but must not violate an invariant. In the second phase, all
 * faults heal and an operator resumes the run, which must finish unless it cannot finish in that world even without faults.
 */
import { stringify } from 'yaml';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import { SeededRandom, type RandomStream } from '../../sim/runtime/random.ts';
import { runScenario } from '../../sim/scenario/runner.ts';
import type { AgentMain, ScenarioResult } from '../../sim/scenario/runner.ts';
import type { ScenarioEnding } from '../../sim/scenario/runner-types.ts';
import type { Scenario } from '../../sim/scenario/scenario.ts';
import { createWindowWait, isToldToWaitForWindow } from '../../sim/scenario/window-wait.ts';
import { listCancellationProblems } from './cancelled-runs.ts';
import { drawHookSelectors } from './selectors.ts';
import { generateSeedWorld, formatSeedWorld } from './world.ts';
import { serializeWorldSpec } from '../../sim/scenario/yaml/serialize-world.ts';
import { drawFaultSwarm, formatFaultSwarm, serializeFaultSwarm } from '../../sim/swarm/swarm.ts';
import type { NodeSpec, WorldSpec } from '../../sim/world/spec.ts';
import { scenarioActionSchema } from '../../sim/scenario/action-schema.ts';
import { drawBadKernel, drawCanaries } from './bad-updates.ts';
import { drawCanaryBackups, drawUpgradedCanaryNode } from './canaries.ts';
import { drawBackupFaults } from './backups.ts';
import { drawSaveFaults } from './saves.ts';
import { drawBrokenReturn } from './returns.ts';
import { configSchema } from '../../src/config/schema.ts';
import { drawHaServiceUpdate } from './ha-updates.ts';
import { drawMixedVersions } from './proxmox.ts';
import { drawShutdownFallback } from './shutdown-fallback.ts';
import { drawChangesAfterApproval } from './approvals.ts';

export interface SeedResult {
  readonly seed: number;
  /** Lines that describe the generated world and its faults. */
  readonly drawn: readonly string[];
  readonly rehearsal: ScenarioResult;
  /** One line per problem. The list is empty if the seed passed. */
  readonly wrong: readonly string[];
}

export async function runSeed(seed: number, main: AgentMain): Promise<SeedResult> {
  const { scenario, drawn } = generateScenario(seed);
  const rehearsal = await runScenario(scenario, main);
  return { seed, drawn, rehearsal, wrong: await findProblems(rehearsal, scenario, main) };
}

/** Serializes a seed as a scenario file, which keeps its meaning when the generator changes. */
export function serializeSeedAsScenario(seed: number): string {
  const { scenario, drawn, work } = generateScenario(seed);
  const { world, ownNode, config, chance, intent, expect, trigger, approved, drain, only, targets } = scenario;
  const file = {
    intent,
    world: 'empty',
    'own-node': ownNode,
    seed,
    ...serializeWorldSpec(world),
    ...omitUndefined({ trigger, approved, drain, targets }),
    ...(only.length === 0 ? {} : { only }),
    config,
    ...(work.length === 0 ? {} : { do: work }),
    ...(chance === undefined ? {} : { chance: serializeFaultSwarm(chance) }),
    expect,
  };
  return `${[`Seed ${seed}`, ...drawn].map((line) => `# ${line}\n`).join('')}${stringify(file, { lineWidth: 0 })}`;
}

interface GeneratedScenario {
  readonly scenario: Scenario;
  /** Lines that describe the generated world and its faults. */
  readonly drawn: readonly string[];
  /** The scenario's actions, as they are written in a scenario file. */
  readonly work: DrainDraw['work'];
}

function generateScenario(seed: number): GeneratedScenario {
  const drawn = drawShutdownFallback(
    seed,
    drawMixedVersions(seed, drawUpgradedCanaryNode(seed, drawCanaries(seed, drawHaServiceUpdate(seed, generateSeedWorld(seed))))),
  );
  const chance = drawFaultSwarm(new SeededRandom(seed));
  const { ownNode } = drawn;
  const { world: uniformWorld, hooks } = drawHooks(seed, drawn.world, ownNode);
  const { timer, ...start } = drawStart(seed);
  const config = { ...drawn.config, ...omitUndefined({ timer, hooks }) };
  const {
    drain,
    work = [
      ...(start.trigger === undefined ? drawWindowOverride(seed, config) : []),
      ...drawCanaryBackups(seed, uniformWorld, config),
      ...drawBadKernel(seed, uniformWorld),
      ...drawBrokenReturn(seed, uniformWorld),
      ...drawBackupFaults(seed, uniformWorld),
      ...drawSaveFaults(seed, uniformWorld),
      ...(start.approved === 'stored' ? drawChangesAfterApproval(seed, uniformWorld) : []),
    ],
    world = uniformWorld,
  } = (start.trigger === undefined && start.approved === undefined ? drawDrain(seed, uniformWorld) : undefined) ?? {};
  const only = start.trigger === undefined && drain === undefined ? drawSelection(seed, world) : [];
  const takesTargets = drain === undefined && (start.trigger === undefined || start.approved === 'stored');
  const targets = takesTargets ? drawTargets(seed, world, config) : undefined;
  const actions = work.map((entry) => ({ ...scenarioActionSchema.parse(entry), nth: 1 }));
  return {
    scenario: {
      ...scenarioDefaults,
      file: `seed ${seed}`,
      world,
      ownNode,
      config,
      seed,
      chance,
      ...start,
      only,
      ...omitUndefined({ drain, targets }),
      do: actions,
    },
    work,
    drawn: [
      ...formatSeedWorld({ ...drawn, config }),
      ...(start.approved === 'shown' ? ['started by an operator with the plan that was shown'] : []),
      ...(start.trigger === undefined ? [] : [`started by the timer, ${start.approved === undefined ? 'without' : 'with'} an approval`]),
      ...(only.length === 0 ? [] : [`only ${only.join(', ')}`]),
      ...(targets === undefined ? [] : [`targets: ${targets.join(', ')}`]),
      ...(drain === undefined ? [] : [`drains ${drain}`]),
      ...(world === uniformWorld ? [] : ['some of the other nodes already run Proxmox VE 9']),
      `swarm: ${formatFaultSwarm(chance)}`,
    ],
  };
}

/** A fifth of the worlds have hooks. Their programs may be slow, fail once or ask once to be run again, but they succeed in the end. */
function drawHooks(seed: number, world: WorldSpec, ownNode: string): { readonly world: WorldSpec; readonly hooks?: object } {
  const stream = new SeededRandom(seed).stream('hooks');
  if (!stream.chance(0.2)) return { world };
  const files: Record<string, string> = {};
  const drawProgram = (name: string): string => {
    const once = (exitCode: number) => `test -e /root/${name} || { touch /root/${name}; exit ${exitCode}; }`;
    files[`/usr/local/sbin/${name}`] = `#!/bin/sh\n${stream.pick(['true', 'sleep 20', 'sleep 600 &', 'sleep 780', once(75), once(1)])}\n`;
    return `/usr/local/sbin/${name}`;
  };
  const drawSelectors = (): object => {
    const tags = stream.chance(0.3) ? ['tag:odd', 'tag:patch'] : [];
    const { only = [] }: { readonly only?: readonly string[] } = drawHookSelectors(new SeededRandom(seed).stream('hook selectors'));
    return only.length + tags.length === 0 ? {} : { only: [...new Set([...only, ...tags])] };
  };
  const drawLimits = (scope: string): object => ({
    ...(stream.chance(0.3) ? { timeout_minutes: 20, retry_minutes: 5 } : {}),
    ...(scope === 'nodes' && stream.chance(0.3) ? { only: [stream.pick(Object.keys(world.nodes))] } : {}),
    ...(scope === 'guests' ? drawSelectors() : {}),
  });
  const scopes = stream.shuffled(['run', 'nodes', 'guests', 'machines']).slice(0, 1 + stream.int(4));
  const hooks = Object.fromEntries(
    scopes.map((scope) => [
      scope,
      { for: scope, before: drawProgram(`before-${scope}`), after: drawProgram(`after-${scope}`), ...drawLimits(scope) },
    ]),
  );
  const own = world.nodes[ownNode];
  return { world: { ...world, nodes: { ...world.nodes, [ownNode]: { ...own, files: { ...own?.files, ...files } } } }, hooks };
}

/** A quarter of the operators select some of the nodes, as with `--node`. An empty selection means all. */
function drawSelection(seed: number, { nodes }: WorldSpec): readonly string[] {
  const stream = new SeededRandom(seed).stream('selection');
  const names = Object.keys(nodes);
  return stream.chance(0.25) ? stream.shuffled(names).slice(0, Math.floor(names.length / 2)) : [];
}

/** A tenth of the operators name up to four of the nodes, the patched guests and the other machines. */
function drawTargets(seed: number, { nodes, guests = {} }: WorldSpec, written: Scenario['config']): readonly string[] | undefined {
  const stream = new SeededRandom(seed).stream('targets');
  if (!stream.chance(0.1)) return undefined;
  const config = configSchema.parse(written);
  const candidates = [
    ...Object.keys(nodes).map((name) => `node:${name}`),
    ...Object.keys(guests).filter((vmid) => vmid in config.guests.patch),
    ...Object.keys(config.machines).map((name) => `machine:${name}`),
  ];
  return stream.shuffled(candidates).slice(0, stream.pick([1, 2, 3, 4]));
}

/** Some operators of a cluster with maintenance windows start the run with `--now`. */
function drawWindowOverride(seed: number, config: Scenario['config']): DrainDraw['work'] {
  const isDrawn = 'windows' in config && new SeededRandom(seed).stream('starts now').chance(0.12);
  return isDrawn ? [{ when: 'start', person: 'ignores-windows' }] : [];
}

interface DrainDraw {
  readonly drain: string;
  readonly world: WorldSpec;
  /** What the operator does to the drained node, up to the undrain. */
  readonly work: readonly Readonly<Record<string, unknown>>[];
}

/**
 * An eighth of the manual runs drain one node instead of patching. The node may be rebooted or be off for hours before it is undrained.
 * A cluster on Proxmox VE 8 is usually in the middle of its upgrade to 9.
 */
function drawDrain(seed: number, world: WorldSpec): DrainDraw | undefined {
  const stream = new SeededRandom(seed).stream('drain');
  if (!stream.chance(0.125)) return undefined;
  const node = stream.pick(Object.keys(world.nodes));
  const minutes = stream.pick([10, 40, 300]);
  const after = (delayMinutes: number) => `+${delayMinutes}m after run drained`;
  const work = stream.pick<DrainDraw['work']>([
    [],
    [{ when: after(1), node, does: 'power-cycles' }],
    [
      { when: after(1), person: 'lets-timer-start' },
      { when: after(2), person: 'resumes' },
    ],
    [
      { when: after(1), node, does: 'down' },
      { when: after(minutes - stream.pick([1, 8])), node, does: 'switched-on' },
    ],
  ]);
  const undrain = { when: after(minutes), person: 'undrains', node };
  if (world.nodes[node]?.pve !== 8 || !stream.chance(0.8)) return { drain: node, world, work: [...work, undrain] };
  const upgrade = { when: after(1), person: 'upgrades-release', node };
  return { drain: node, world: drawUpgradedNodes(stream, world, node), work: [...(stream.chance(0.5) ? [upgrade] : work), undrain] };
}

/** Puts some of the nodes other than the drained one on Proxmox VE 9, without the packages and kernels that were drawn for release 8. */
function drawUpgradedNodes(stream: RandomStream, world: WorldSpec, drained: string): WorldSpec {
  const nodes = Object.entries(world.nodes).map(([name, spec]): readonly [string, NodeSpec] => {
    if (name === drained || !stream.chance(0.6)) return [name, spec];
    const {
      pending: _pending,
      newKernel: _newKernel,
      newSeries: _newSeries,
      kernel: _kernel,
      kernels: _kernels,
      pinnedKernel: _pinnedKernel,
      ...rest
    } = spec;
    return [name, { ...rest, pve: 9 }];
  });
  return { ...world, nodes: Object.fromEntries(nodes) };
}

type StartOptions = Partial<Pick<Scenario, 'trigger' | 'approved' | 'intent' | 'expect'>> & { readonly timer?: 'approved-plans' };

/**
 * The timer starts a quarter of the worlds. Only a few of those lack a required approval, because a blocked run tests nothing else. An
 * operator starts the others, bound to the plan that was shown or, as with `systemctl start`, to none.
 */
function drawStart(seed: number): StartOptions {
  const stream = new SeededRandom(seed).stream('start');
  if (!stream.chance(0.25))
    return { ...(stream.chance(0.35) ? { approved: 'shown' } : {}), ...(stream.chance(0.6) ? { timer: 'approved-plans' } : {}) };
  if (stream.chance(0.4)) return { trigger: 'timer' };
  if (stream.chance(0.7)) return { trigger: 'timer', timer: 'approved-plans', approved: 'stored' };
  const intent = 'Whatever goes wrong, the timer must start nothing without an approval';
  return { trigger: 'timer', timer: 'approved-plans', intent, expect: { run: 'blocked' } };
}

const scenarioDefaults: Omit<Scenario, 'file' | 'world' | 'ownNode' | 'config' | 'seed' | 'chance' | 'only'> = {
  intent: 'Whatever goes wrong, nothing must break, and in the end the run must finish',
  do: [],
  expect: { run: 'finished' },
};

async function findProblems(result: ScenarioResult, scenario: Scenario, main: AgentMain): Promise<readonly string[]> {
  const { ending, earlierEndings, problems, adviceProblems, cancelledAt } = result;
  const broken = [
    ...problems.filter((text) => text.startsWith('invariant')),
    ...adviceProblems,
    ...[...earlierEndings, ending].flatMap(findUnexpectedFailure),
  ];
  if (cancelledAt !== undefined) return [...broken, ...listCancellationProblems(result, () => true)];
  if (ending.kind === 'finished') return broken;
  if (ending.kind === 'paused' && ending.needsOperator === true && isToldToWaitForWindow(ending))
    return [...broken, `the timer does not resume a run that waits for the next window (${ending.code ?? ''}: ${ending.headline ?? ''})`];
  // A run with a one-hour deadline expires before the faults heal, and is right to pause for that reason.
  if (ending.kind === 'paused' && ending.code === 'run.deadline') return broken;
  // A run that cannot finish in this world without faults is not required to finish with them.
  const { chance: _chance, ...withoutFaults } = scenario;
  const baseline = await runScenario(withoutFaults, main, {
    resumePolicy: {
      afterMs: 900_000,
      times: 'after_first_node' in scenario.config ? 1 : 0,
      getWindowWaitMs: createWindowWait(scenario.config),
    },
  });
  return baseline.ending.kind === 'finished' ? [...new Set([...broken, ...problems])] : broken;
}

/** A run may fail only if it cannot query the cluster at the start or cannot write its journal. Any other obstacle must pause it. */
const allowedFailurePattern = /^(this node: |no space left)/;

function findUnexpectedFailure(ending: ScenarioEnding): readonly string[] {
  return ending.kind === 'failed' && !allowedFailurePattern.test(ending.why) ? [`it ended with an error: ${ending.why}`] : [];
}
