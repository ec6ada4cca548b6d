/**
 * Parses a scenario file: a preset world with overrides, the faults and their triggers, and the expected final state. An
 * unknown key is reported with its file and line.
 */
import { z } from 'zod';
import type { SkippedMachine } from '../../src/model/plan/plan.ts';
import { coerceConfigValues } from '../../src/config/parsing/coerce-values.ts';
import { describeSchemaIssues, schemaParseOptions } from '../../src/config/parsing/schema-problems.ts';
import { configSchema } from '../../src/config/schema.ts';
import type { StageSelection } from '../../src/model/plan/planning-record.ts';
import { scenarioActionSchema } from './action-schema.ts';
import type { ParsedScenarioAction } from './action-schema.ts';
import type { Fault } from '../faults/fault.ts';
import { logExpectationKeys } from './log-expectations.ts';
import { ScenarioFileError, parseYamlWithLines } from './yaml/parse-yaml.ts';
import { applyWorldOverrides, worldSchemaShape } from './yaml/parse-world.ts';
import type { GuestSpec, NodeSpec, WorldSpec } from '../world/spec.ts';
import type { ActionTrigger } from './action-trigger.ts';
import { faultSwarmSchema } from '../swarm/swarm.ts';
import type { FaultSwarm } from '../swarm/swarm.ts';
import { presetWorlds } from '../world/presets.ts';
import type { Reservation } from '../../src/model/run/reservation.ts';

export interface Scenario {
  readonly file: string;
  /** One sentence that contains the word "must". It is the title of the scenario's test. */
  readonly intent: string;
  readonly world: WorldSpec;
  readonly ownNode: string;
  /** The nodes selected with `proxroll run --node`. An empty list means all nodes. */
  readonly only: readonly string[];
  /** The targets of `proxroll run`. */
  readonly targets?: readonly string[];
  /** The value of `proxroll run --schedule`. */
  readonly schedule?: string;
  /** The only machines that each stage after the nodes may patch, and why it skips the others. Only `proxroll rehearse` reads this. */
  readonly selections?: Readonly<Record<string, StageSelection>>;
  /** What the paused runs of the copied cluster have reserved. Only a rehearsal sets this. */
  readonly reservations?: readonly Reservation[];
  /** The node to drain with `proxroll drain`, instead of patching the cluster. */
  readonly drain?: string;
  /** How the initial plan was approved: `shown` as with `proxroll run --plan DIGEST`, or `stored` as with `proxroll approve`. */
  readonly approved?: 'shown' | 'stored';
  /** Who starts the run. The default is an operator. */
  readonly trigger?: 'timer' | 'operator';
  /** The number of runs. After a run has finished, the timer starts the next one a week after the previous start. */
  readonly weeks?: number;
  /** The timer is on for this many days, and starts every run at the times in the configuration. */
  readonly days?: number;
  readonly seed: number;
  /** proxroll's configuration, in the form of its configuration file. */
  readonly config: Readonly<Record<string, unknown>>;
  readonly do: readonly ScenarioAction[];
  /** Additional random faults, drawn from `seed`. */
  readonly chance?: FaultSwarm;
  readonly expect: ScenarioExpectations;
}

export interface ScenarioAction {
  readonly when: ActionTrigger;
  /** The occurrence of the trigger at which the fault is injected, counted from 1. */
  readonly nth: number;
  readonly fault: Fault;
}

export type ScenarioExpectations = z.infer<typeof expectationsSchema>;

const nodeStateSchema = z.strictObject({
  'packages-pending': z.number().int().optional(),
  'outdated-ceph-daemons': z.number().int().min(0).optional(),
  'stopped-ceph-daemons': z.number().int().min(0).optional(),
  reboots: z.number().int().optional(),
  maintenance: z.boolean().optional(),
  up: z.boolean().optional(),
  member: z.boolean().optional(),
  kernel: z.string().optional(),
  /** These keys check the default kernel and any remaining one-time boot entry. */
  'default-kernel': z.string().optional(),
  'boots-once': z.string().optional(),
  whole: z.boolean().optional(),
});

const guestStateSchema = z.strictObject({
  'packages-pending': z.number().int().optional(),
  running: z.boolean().optional(),
  interruptions: z.number().int().optional(),
  agent: z.string().optional(),
  on: z.string().optional(),
  'at-home': z.boolean().optional(),
  lock: z.string().optional(),
  /** The number of the guest's backups on all storages. */
  backups: z.number().int().optional(),
  snapshots: z.number().int().optional(),
});

const expectationsSchema = z.strictObject({
  /** `away` means that the node running proxroll never came back. */
  run: z.enum(['finished', 'paused', 'blocked', 'busy', 'abandoned', 'failed', 'away']),
  pause: z.string().optional(),
  nodes: z.record(z.string(), nodeStateSchema).optional(),
  guests: z.record(z.string(), guestStateSchema).optional(),
  noout: z.boolean().optional(),
  ...logExpectationKeys,
});

const skippedMachineSchema = z.strictObject({
  subject: z.string(),
  why: z.string(),
  remedy: z.string().exactOptional(),
  upToDate: z.literal(true).exactOptional(),
  hasSkippedUpdates: z.literal(true).exactOptional(),
  onlyNeedsRestart: z.literal(true).exactOptional(),
  awaitsNextRestart: z.literal(true).exactOptional(),
  isExpected: z.literal(true).exactOptional(),
  lacksApproval: z.literal(true).exactOptional(),
  isOnHold: z.literal(true).exactOptional(),
  faultyPool: z.string().exactOptional(),
  followsOfflineNode: z.literal(true).exactOptional(),
  hasApprovedWork: z.literal(true).exactOptional(),
  isReserved: z.literal(true).exactOptional(),
  isStartedWhenDue: z.literal(true).exactOptional(),
} satisfies Record<
  Exclude<keyof SkippedMachine, 'blocker' | 'causes' | 'leftByApproval' | 'failedElsewhere' | 'withheldCommand'>,
  z.ZodType
>);

export const scenarioSchema = z.strictObject({
  ...worldSchemaShape,
  intent: z.string().regex(/\bmust\b/, "must be a sentence that contains the word 'must'"),
  world: z.string().refine((name) => presetWorlds[name] !== undefined, { error: `must be one of ${Object.keys(presetWorlds).join(', ')}` }),
  'own-node': z.string().optional(),
  /** The nodes that have pending updates. If omitted, all nodes keep the updates of the preset world. */
  due: z.array(z.string()).optional(),
  only: z.array(z.string()).default([]),
  targets: z
    .array(z.union([z.string(), z.number().int()]))
    .min(1)
    .optional(),
  selections: z.record(z.string(), z.strictObject({ patched: z.array(z.string()), skipped: z.array(skippedMachineSchema) })).optional(),
  schedule: z.string().optional(),
  drain: z.string().optional(),
  approved: z.enum(['shown', 'stored']).optional(),
  trigger: z.enum(['timer', 'operator']).optional(),
  weeks: z.number().int().min(1).max(52).optional(),
  days: z.number().int().min(1).max(366).optional(),
  seed: z.number().int().min(0).default(0),
  config: z.record(z.string(), z.unknown()).default({}),
  do: z.array(scenarioActionSchema).default([]),
  chance: faultSwarmSchema.optional(),
  expect: expectationsSchema,
});

/**
 * Parses and validates the text of a scenario file.
 *
 * @param convertConfig - Prepares the configuration of a file that a user has saved.
 * @throws ScenarioFileError with the file, line and key of each problem.
 */
export function parseScenario(text: string, file: string, convertConfig = (config: unknown): unknown => config): Scenario {
  const { said: fields, lineOf } = parseYamlWithLines(text, file, scenarioSchema);
  const {
    intent,
    world,
    seed,
    only,
    targets,
    selections,
    drain,
    approved,
    trigger,
    weeks,
    days,
    schedule,
    config: written,
    expect,
    do: actionEntries,
    chance,
    due,
    'own-node': own,
    ...diff
  } = fields;
  const spec = applyWorldOverrides(keepUpdatesOnDueNodes(presetWorlds[world] ?? { nodes: {} }, due), diff);
  const ownNode = own ?? Object.keys(spec.nodes)[0] ?? '';
  if (spec.nodes[ownNode] === undefined) throw new ScenarioFileError(`${file}: own-node: ${world} has no node ${ownNode}`);
  const config = coerceConfigValues(convertConfig(written)) as Scenario['config'];
  const problems = [
    ...listUnknownNames(spec, [...only, ...(due ?? []), ...(drain === undefined ? [] : [drain])], actionEntries, expect).map(
      (problem) => `${file}: ${problem}`,
    ),
    ...listConfigProblems(config, ['config'], lineOf),
    ...actionEntries.flatMap(({ fields }, index) =>
      'config' in fields ? listConfigProblems(coerceConfigValues(fields['config']), ['do', `${index}`, 'config'], lineOf) : [],
    ),
  ];
  if (problems.length > 0) throw new ScenarioFileError(problems.join('\n'));
  const actions = actionEntries.map(({ when, only: nth = '1', fault }): ScenarioAction => ({ when, nth: Number.parseInt(nth, 10), fault }));
  return {
    file,
    intent,
    world: spec,
    ownNode,
    only,
    seed,
    config,
    do: actions,
    ...(chance === undefined ? {} : { chance }),
    ...(targets === undefined ? {} : { targets: targets.map(String) }),
    ...(selections === undefined ? {} : { selections }),
    ...(drain === undefined ? {} : { drain }),
    ...(approved === undefined ? {} : { approved }),
    ...(trigger === undefined ? {} : { trigger }),
    ...(weeks === undefined ? {} : { weeks }),
    ...(days === undefined ? {} : { days }),
    ...(schedule === undefined ? {} : { schedule }),
    expect,
  };
}

function keepUpdatesOnDueNodes(world: WorldSpec, due: readonly string[] | undefined): WorldSpec {
  if (due === undefined) return world;
  const nodes = Object.entries(world.nodes).map(([name, node]): [string, NodeSpec] => {
    const { pending: _pending, newKernel: _newKernel, ...upToDate } = node;
    return [name, due.includes(name) ? node : upToDate];
  });
  return { ...world, nodes: Object.fromEntries(nodes) };
}

/**
 * Validates a proxroll configuration inside a scenario.
 *
 * @param at The path of the configuration within the file.
 */
function listConfigProblems(config: unknown, at: readonly string[], lineOf: (path: readonly string[]) => string): readonly string[] {
  const issues = configSchema.safeParse(config, schemaParseOptions).error?.issues ?? [];
  return describeSchemaIssues(issues, config).map(({ path, what }) => `${lineOf([...at, ...path])}: ${at.join('.')}: ${what}`);
}

/** Lists the nodes, guests and storages that are mentioned but do not exist. An expectation about them would always pass. */
function listUnknownNames(
  spec: WorldSpec,
  named: readonly string[],
  actionEntries: readonly ParsedScenarioAction[],
  { nodes = {}, guests = {} }: ScenarioExpectations,
): string[] {
  const knownNodes = new Set(Object.keys(spec.nodes));
  const appearing = actionEntries.flatMap(({ fields }) => ('appears-on' in fields ? [String(fields['guest'])] : []));
  const knownGuests = new Set([...Object.keys(spec.guests ?? {}), ...appearing]);
  // A guest that is not in the preset world may lack required keys.
  const placed: readonly (readonly [string, Partial<GuestSpec>])[] = Object.entries(spec.guests ?? {});
  const expected = (names: object): readonly string[] => Object.keys(names).filter((name) => name !== 'each');
  const mentionedNodes = [
    ...named,
    ...expected(nodes),
    ...actionEntries.flatMap((action) => [...action.when.nodes, ...listMentionedNodes(action)]),
    ...placed.flatMap(([, { on }]) => on ?? []),
  ];
  const mentionedGuests = [
    ...expected(guests),
    ...actionEntries.flatMap((action) => [...action.when.guests, ...('guest' in action.fields ? [String(action.fields['guest'])] : [])]),
  ];
  const systems = new Set([
    ...placed.map(([vmid, { kind, name }]) => `${kind === 'lxc' ? 'ct' : 'vm'} ${vmid} (${name ?? ''})`),
    ...Object.entries(spec.machines ?? {}).map(([address, { name }]) => name ?? address),
  ]);
  const knownStorages = new Set(['local', 'shared', ...Object.keys(spec.storages ?? {})]);
  const storages = placed.flatMap(([, { storage }]) => storage ?? []);
  return [
    ...placed.filter(([, { on }]) => on === undefined).map(([vmid]) => `guests.${vmid}: 'on' is required and must name the guest's node`),
    ...[...new Set(storages)].filter((name) => !knownStorages.has(name)).map((name) => `the scenario has no storage ${name}`),
    ...[...new Set(mentionedNodes)]
      .filter((name) => !knownNodes.has(name) && !systems.has(name))
      .map((name) => `the scenario has no node ${name}`),
    ...[...new Set(mentionedGuests)].filter((vmid) => !knownGuests.has(vmid)).map((vmid) => `the scenario has no guest ${vmid}`),
  ];
}

function listMentionedNodes({ fields: words }: ParsedScenarioAction): readonly string[] {
  return ['node', 'on', 'host', 'is-moved-to', 'appears-on'].flatMap((word) => {
    const fields = words[word];
    return typeof fields === 'string' ? [fields] : Array.isArray(fields) ? fields.map(String) : [];
  });
}
