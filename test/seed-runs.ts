/**
 * Chance where the space is too large. A seed chooses a world, a policy and a swarm of faults. First act:
 * faults at will for two virtual hours, the run may pause, nothing may break. Second act: all faults heal, a person resumes, and
 * the run must finish, or say why not for a reason that the world confirms.
 */
import { stringify } from 'yaml';
import { omitUndefined } from '../src/model/omit-undefined.ts';
import { SeededRandom } from '../sim/runtime/random.ts';
import { runScenario } from '../sim/scenario/runner.ts';
import type { AgentMain, ScenarioResult } from '../sim/scenario/runner.ts';
import type { ScenarioEnding } from '../sim/scenario/runner-types.ts';
import type { Scenario } from '../sim/scenario/scenario.ts';
import { drawWorld, worldText } from './seed-world.ts';
import { serializeWorldSpec } from '../sim/scenario/yaml/serialize-world.ts';
import { drawFaultSwarm, formatFaultSwarm, serializeFaultSwarm } from '../sim/swarm/swarm.ts';

export interface SeedResult {
  readonly seed: number;
  /** The world and the swarm, a line each. */
  readonly drawn: readonly string[];
  readonly rehearsal: ScenarioResult;
  /** What was wrong, a line each; empty when all is well. */
  readonly wrong: readonly string[];
}

export async function runSeed(seed: number, main: AgentMain): Promise<SeedResult> {
  const { scenario, drawn } = scenarioOf(seed);
  const rehearsal = await runScenario(scenario, main);
  return { seed, drawn, rehearsal, wrong: await wrongIn(rehearsal, scenario, main) };
}

/** What a seed chooses, as a scenario file: its world and policy stay when seeds draw otherwise some day. */
export function savedSeed(seed: number): string {
  const { scenario, drawn } = scenarioOf(seed);
  const { world, ownNode, config, chance, intent, expect, trigger, approved } = scenario;
  const file = {
    intent,
    world: 'empty',
    'own-node': ownNode,
    seed,
    ...serializeWorldSpec(world),
    ...omitUndefined({ trigger, approved }),
    config,
    ...(chance === undefined ? {} : { chance: serializeFaultSwarm(chance) }),
    expect,
  };
  return `${[`Seed ${seed}`, ...drawn].map((line) => `# ${line}\n`).join('')}${stringify(file, { lineWidth: 0 })}`;
}

function scenarioOf(seed: number): { readonly scenario: Scenario; readonly drawn: readonly string[] } {
  const drawn = drawWorld(seed);
  const chance = drawFaultSwarm(new SeededRandom(seed));
  const { world, ownNode } = drawn;
  const { timer, ...start } = drawStart(seed);
  const config = { ...drawn.config, ...omitUndefined({ timer }) };
  return {
    scenario: { ...quiet, file: `seed ${seed}`, world, ownNode, config, seed, chance, ...start },
    drawn: [
      ...worldText({ ...drawn, config }),
      ...(start.trigger === undefined ? [] : [`started by the timer, ${start.approved === undefined ? 'without' : 'with'} an approval`]),
      `swarm: ${formatFaultSwarm(chance)}`,
    ],
  };
}

type Start = Partial<Pick<Scenario, 'trigger' | 'approved' | 'intent' | 'expect'>> & { readonly timer?: 'approved-plans' };

/** The timer starts a quarter of the worlds. Few of those lack the approval that they need, because nothing else is tested there. */
function drawStart(seed: number): Start {
  const stream = new SeededRandom(seed).stream('start');
  if (!stream.chance(0.25)) return {};
  if (stream.chance(0.4)) return { trigger: 'timer' };
  if (stream.chance(0.7)) return { trigger: 'timer', timer: 'approved-plans', approved: 'stored' };
  const intent = 'Whatever goes wrong, the timer must start nothing without an approval';
  return { trigger: 'timer', timer: 'approved-plans', intent, expect: { run: 'blocked' } };
}

const quiet: Omit<Scenario, 'file' | 'world' | 'ownNode' | 'config' | 'seed' | 'chance'> = {
  intent: 'Whatever goes wrong, nothing must break, and in the end the run must finish',
  only: [],
  do: [],
  expect: { run: 'finished' },
};

async function wrongIn(
  { ending, earlierEndings: setbacks, problems }: ScenarioResult,
  scenario: Scenario,
  main: AgentMain,
): Promise<readonly string[]> {
  const broken = [...problems.filter((text) => text.startsWith('invariant')), ...[...setbacks, ending].flatMap(bugIn)];
  if (ending.kind === 'finished') return broken;
  // A run that may take an hour does not last until all is mended, and says so.
  if (ending.kind === 'paused' && ending.code === 'run.deadline') return broken;
  // What cannot be done in this world on a quiet day need not be done after a bad one.
  const { chance: _chance, ...quietly } = scenario;
  const calm = await runScenario(quietly, main);
  return calm.ending.kind === 'finished' ? [...broken, ...problems.filter((text) => !text.startsWith('invariant'))] : broken;
}

/** Whoever cannot look at the cluster does not begin, and a full disk takes no journal; everything else that hinders a run is a pause. */
const mayFail = /^(this node: |no space left)/;

function bugIn(ending: ScenarioEnding): readonly string[] {
  return ending.kind === 'failed' && !mayFail.test(ending.why) ? [`it ended with an error: ${ending.why}`] : [];
}
