/**
 * A scenario: a settled world with differences, what goes wrong in it and when, and what must be true in the end (house
 * style 3.2). An unknown word fails by its name with file and line.
 */
import { z } from 'zod';
import { coerceConfigValues } from '../../src/config/parsing/coerce-values.ts';
import { describeSchemaIssues } from '../../src/config/parsing/schema-problems.ts';
import { configSchema } from '../../src/config/schema.ts';
import { scenarioActionSchema } from './action-schema.ts';
import type { ParsedScenarioAction } from './action-schema.ts';
import type { Fault } from '../faults/fault.ts';
import { ScenarioFileError, parseYamlWithLines } from './yaml/parse-yaml.ts';
import { applyWorldOverrides, worldSchemaShape } from './yaml/parse-world.ts';
import type { GuestSpec, NodeSpec, WorldSpec } from '../world/spec.ts';
import type { ActionTrigger } from './action-trigger.ts';
import { faultSwarmSchema } from '../swarm/swarm.ts';
import type { FaultSwarm } from '../swarm/swarm.ts';
import { presetWorlds } from '../world/presets.ts';

export interface Scenario {
  readonly file: string;
  /** One, phrased with *must*: the title of its test. */
  readonly intent: string;
  readonly world: WorldSpec;
  readonly ownNode: string;
  /** The nodes a person asked for (`proxroll run --node`); empty means all. */
  readonly only: readonly string[];
  /** The plan of the beginning was approved: `shown` as by `proxroll run --plan DIGEST`, `stored` as by `proxroll approve`. */
  readonly approved?: 'shown' | 'stored';
  /** Who begins the run; an operator if missing. */
  readonly trigger?: 'timer' | 'operator';
  readonly seed: number;
  /** proxroll's configuration, as its file would say it. */
  readonly config: Readonly<Record<string, unknown>>;
  readonly do: readonly ScenarioAction[];
  /** Faults by chance besides, in two acts; drawn from `seed`. */
  readonly chance?: FaultSwarm;
  readonly expect: ScenarioExpectations;
}

export interface ScenarioAction {
  readonly when: ActionTrigger;
  /** Strikes the how-manieth time, from 1. */
  readonly nth: number;
  readonly fault: Fault;
}

export type ScenarioExpectations = z.infer<typeof expectationsSchema>;

const nodeStateSchema = z.strictObject({
  'packages-pending': z.number().int().optional(),
  reboots: z.number().int().optional(),
  maintenance: z.boolean().optional(),
  up: z.boolean().optional(),
  member: z.boolean().optional(),
  kernel: z.string().optional(),
  /** What it boots from now on, and whether anything is left for one boot only. */
  'default-kernel': z.string().optional(),
  'boots-once': z.string().optional(),
  whole: z.boolean().optional(),
});

const guestStateSchema = z.strictObject({
  running: z.boolean().optional(),
  interruptions: z.number().int().optional(),
  agent: z.string().optional(),
  on: z.string().optional(),
  'at-home': z.boolean().optional(),
  lock: z.string().optional(),
});

const expectationsSchema = z.strictObject({
  /** `away`: its node does not come back, so nobody carries the run. */
  run: z.enum(['finished', 'paused', 'blocked', 'busy', 'abandoned', 'failed', 'away']),
  pause: z.string().optional(),
  nodes: z.record(z.string(), nodeStateSchema).optional(),
  guests: z.record(z.string(), guestStateSchema).optional(),
  noout: z.boolean().optional(),
});

export const scenarioSchema = z.strictObject({
  ...worldSchemaShape,
  intent: z.string().regex(/\bmust\b/, "must say with the word 'must' what has to hold"),
  world: z.string().refine((name) => presetWorlds[name] !== undefined, { error: `must be one of ${Object.keys(presetWorlds).join(', ')}` }),
  'own-node': z.string().optional(),
  /** Where something is pending; the others have nothing to do. All of the world's when missing. */
  due: z.array(z.string()).optional(),
  only: z.array(z.string()).default([]),
  approved: z.enum(['shown', 'stored']).optional(),
  trigger: z.enum(['timer', 'operator']).optional(),
  seed: z.number().int().min(0).default(0),
  config: z.record(z.string(), z.unknown()).default({}),
  do: z.array(scenarioActionSchema).default([]),
  chance: faultSwarmSchema.optional(),
  expect: expectationsSchema,
});

/** @throws ScenarioFileError naming file, line and word */
export function parseScenario(text: string, file: string): Scenario {
  const { said, lineOf } = parseYamlWithLines(text, file, scenarioSchema);
  const { intent, world, seed, only, approved, trigger, config: written, expect, do: deeds, chance, due, 'own-node': own, ...diff } = said;
  const spec = applyWorldOverrides(keepUpdatesOnDueNodes(presetWorlds[world] ?? { nodes: {} }, due), diff);
  const ownNode = own ?? Object.keys(spec.nodes)[0] ?? '';
  if (spec.nodes[ownNode] === undefined) throw new ScenarioFileError(`${file}: own-node: ${world} has no node ${ownNode}`);
  const config = coerceConfigValues(written) as Scenario['config'];
  const problems = [
    ...listUnknownNames(spec, [...only, ...(due ?? [])], deeds, expect).map((problem) => `${file}: ${problem}`),
    ...listConfigProblems(config, ['config'], lineOf),
    ...deeds.flatMap(({ said }, index) =>
      'config' in said ? listConfigProblems(said['config'], ['do', `${index}`, 'config'], lineOf) : [],
    ),
  ];
  if (problems.length > 0) throw new ScenarioFileError(problems.join('\n'));
  const strikes = deeds.map(({ when, only: nth = '1', fault }): ScenarioAction => ({ when, nth: Number.parseInt(nth, 10), fault }));
  return {
    file,
    intent,
    world: spec,
    ownNode,
    only,
    seed,
    config,
    do: strikes,
    ...(chance === undefined ? {} : { chance }),
    ...(approved === undefined ? {} : { approved }),
    ...(trigger === undefined ? {} : { trigger }),
    expect,
  };
}

function keepUpdatesOnDueNodes(world: WorldSpec, due: readonly string[] | undefined): WorldSpec {
  if (due === undefined) return world;
  const nodes = Object.entries(world.nodes).map(([name, node]): [string, NodeSpec] => {
    const { pending: _pending, newKernel: _newKernel, ...settled } = node;
    return [name, due.includes(name) ? node : settled];
  });
  return { ...world, nodes: Object.fromEntries(nodes) };
}

/** @param at where the configuration stands in the file */
function listConfigProblems(config: unknown, at: readonly string[], lineOf: (path: readonly string[]) => string): readonly string[] {
  const issues = configSchema.safeParse(config).error?.issues ?? [];
  return describeSchemaIssues(issues, config).map(({ path, what }) => `${lineOf([...at, ...path])}: ${at.join('.')}: ${what}`);
}

/** Nodes, guests and storages that are spoken of and are not there: an expectation about nobody would always hold. */
function listUnknownNames(
  spec: WorldSpec,
  named: readonly string[],
  deeds: readonly ParsedScenarioAction[],
  { nodes = {}, guests = {} }: ScenarioExpectations,
): string[] {
  const knownNodes = new Set(Object.keys(spec.nodes));
  const appearing = deeds.flatMap(({ said }) => ('appears-on' in said ? [String(said['guest'])] : []));
  const knownGuests = new Set([...Object.keys(spec.guests ?? {}), ...appearing]);
  // A guest that the world does not have yet may lack words that a guest needs.
  const placed: readonly (readonly [string, Partial<GuestSpec>])[] = Object.entries(spec.guests ?? {});
  const expected = (names: object): readonly string[] => Object.keys(names).filter((name) => name !== 'each');
  const spokenNodes = [
    ...named,
    ...expected(nodes),
    ...deeds.flatMap((deed) => [...deed.when.nodes, ...listMentionedNodes(deed)]),
    ...placed.flatMap(([, { on }]) => on ?? []),
  ];
  const spokenGuests = [
    ...expected(guests),
    ...deeds.flatMap((deed) => [...deed.when.guests, ...('guest' in deed.said ? [String(deed.said['guest'])] : [])]),
  ];
  const systems = new Set([
    ...placed.map(([vmid, { kind, name }]) => `${kind === 'lxc' ? 'ct' : 'vm'} ${vmid} (${name ?? ''})`),
    ...Object.entries(spec.machines ?? {}).map(([address, { name }]) => name ?? address),
  ]);
  const knownStorages = new Set(['local', 'shared', ...Object.keys(spec.storages ?? {})]);
  const storages = placed.flatMap(([, { storage }]) => storage ?? []);
  return [
    ...placed.filter(([, { on }]) => on === undefined).map(([vmid]) => `guests.${vmid}: on: must name its node`),
    ...[...new Set(storages)].filter((name) => !knownStorages.has(name)).map((name) => `this world has no storage ${name}`),
    ...[...new Set(spokenNodes)]
      .filter((name) => !knownNodes.has(name) && !systems.has(name))
      .map((name) => `this world has no node ${name}`),
    ...[...new Set(spokenGuests)].filter((vmid) => !knownGuests.has(vmid)).map((vmid) => `this world has no guest ${vmid}`),
  ];
}

function listMentionedNodes({ said: words }: ParsedScenarioAction): readonly string[] {
  return ['node', 'on', 'host', 'is-moved-to', 'appears-on'].flatMap((word) => {
    const said = words[word];
    return typeof said === 'string' ? [said] : Array.isArray(said) ? said.map(String) : [];
  });
}
