/**
 * The sweep covers five fault-free scenarios and every scenario in `test/scenarios`, adding to the faults that those already have. An
 * injection point is identified by scenario, fault and number, so that one command reproduces it.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { RandomStream } from '../../sim/runtime/random.ts';
import { readLogTimeMs } from '../../sim/scenario/log-expectations.ts';
import { runScenario, type AgentMain } from '../../sim/scenario/runner.ts';
import type { ScenarioEnding } from '../../sim/scenario/runner-types.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import type { Scenario } from '../../sim/scenario/scenario.ts';
import { listSweepCases, sweepFaults, runScenarioWithFault } from './faults.ts';
import type { SweepCase, SweepMoment, SweepResult } from './faults.ts';
import { listScenarioNames, scenariosFolder } from '../golden/golden-log.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';
import { runUpgradedAgent } from './upgraded-agent.ts';

export interface SweepScenario {
  readonly name: string;
  readonly scenario: Scenario;
}

const patched = 'packages-pending: 0, reboots: 1, maintenance: false, up: true, member: true, whole: true';
const untouched = 'guests: { each: { running: true, interruptions: 0, at-home: true } }';
const faultFreeScenarios: Readonly<Record<string, string>> = {
  'settled-three-nodes': `intent: Three nodes must be patched\nworld: three-nodes\nexpect: { run: finished, nodes: { each: { ${patched} } }, ${untouched} }`,
  // pve5 has no updates, one guest cannot migrate and is configured to shut down, and containers migrate by restarting.
  'settled-five-nodes': `intent: Five nodes with HA must be patched\nworld: five-nodes\nconfig: { guests: { policy: { '111': shutdown } } }
expect: { run: finished, nodes: { each: { packages-pending: 0, maintenance: false, up: true, member: true, whole: true } }, guests: { each: { running: true, at-home: true } } }`,
  'settled-lone-node': `intent: A lone node must be patched\nworld: lone-node\nconfig: { guests: { policy: { all: shutdown } } }
expect: { run: finished, nodes: { each: { packages-pending: 0, reboots: 1, up: true, whole: true } }, guests: { each: { running: true, interruptions: 1, at-home: true } } }`,
  'settled-two-nodes': `intent: Two nodes that need no majority must be patched\nworld: two-nodes\nquorum: { two-node: true }\nexpect: { run: finished, nodes: { each: { ${patched} } }, ${untouched} }`,
  'settled-after-an-upgrade': `intent: The state of the previous release must be converted, and a node patched
world: three-nodes\ndue: [pve2]\nexpect: { run: finished, nodes: { pve2: { ${patched} } }, ${untouched} }`,
};

function chooseAgent(name: string): AgentMain {
  return name === 'settled-after-an-upgrade' ? runUpgradedAgent : runProxrollAgent;
}

/** The fault-free scenarios come first. */
export function listSweepScenarioNames(): readonly string[] {
  return [
    ...Object.keys(faultFreeScenarios),
    ...listScenarioNames().filter((name) => existsSync(join(scenariosFolder, name, 'scenario.yaml'))),
  ];
}

/** @throws ScenarioFileError if the scenario is invalid. */
export function readSweepScenario(name: string): SweepScenario {
  const inline = faultFreeScenarios[name];
  const path = join(scenariosFolder, name, 'scenario.yaml');
  return { name, scenario: inline === undefined ? parseScenario(readFileSync(path, 'utf8'), name) : parseScenario(inline, name) };
}

interface NamedScenario {
  readonly name: string;
  readonly scenario: Scenario;
}
export type FaultInjectionPoint = SweepCase & NamedScenario;
export type FaultInjectionTarget = FaultInjectionPoint | (SweepMoment & NamedScenario);

/**
 * Lists the injection points of a scenario.
 * @param known If given, points that duplicate those of earlier calls with the same set are skipped (see `test/sweep/injection-points.ts`).
 */
export async function listFaultInjectionPoints(
  { name, scenario }: SweepScenario,
  known?: Set<string>,
): Promise<readonly FaultInjectionPoint[]> {
  return (await listSweepCases(scenario, chooseAgent(name), known)).map((place) => ({ name, scenario, ...place }));
}

/** The built-in fault-free scenarios have no golden log. */
export function hasGoldenLog({ name }: SweepScenario): boolean {
  return faultFreeScenarios[name] === undefined;
}

/**
 * Samples times at which the scenario's log shows an event, and pairs each with a fault. It skips the part of the log that an earlier
 * scenario shares.
 * @param known Hashes of the log prefixes of earlier scenarios. This scenario's are added.
 */
export async function sampleFaultTimesFromLog(
  { name, scenario }: SweepScenario,
  known: Set<string>,
  { size, seed, faults }: { readonly size: number; readonly seed: number; readonly faults: readonly string[] },
): Promise<readonly (SweepMoment & NamedScenario)[]> {
  const { intent: _intent, file: _file, do: _actions, expect: _expect, ...beginning } = scenario;
  let prefixHash = hashText(JSON.stringify(beginning));
  const times = (await runScenario(scenario, chooseAgent(name))).log.flatMap((line) => {
    prefixHash = hashText(`${prefixHash}${line}`);
    if (known.has(prefixHash)) return [];
    known.add(prefixHash);
    return [readLogTimeMs(line)];
  });
  const random = new RandomStream(`sweep/${seed}/${name}`, false);
  const among = sweepFaults.filter(({ title }) => faults.includes(title));
  return sampleEvenly([...new Set(times)], size, seed).flatMap((timeMs) => {
    const fault = among[Math.floor(random.next() * among.length)];
    return fault === undefined ? [] : [{ name, scenario, fault, fromMs: timeMs + Math.floor(random.next() * 1_000) }];
  });
}

export function runWithFaultAt(place: FaultInjectionTarget): Promise<SweepResult> {
  return runScenarioWithFault(place.scenario, chooseAgent(place.name), place);
}

/** Picks `size` items that are spread evenly over the list. The seed determines which ones. */
export function sampleEvenly<T>(places: readonly T[], size: number, seed: number): readonly T[] {
  if (size >= places.length) return places;
  const stream = new RandomStream(`sweep/${seed}`, false);
  const width = places.length / size;
  return Array.from({ length: size }, (_, at) => places[Math.floor((at + stream.next()) * width)]).flatMap((place) => place ?? []);
}

/** Formats the problems at an injection point, with the command that reproduces them. */
export function formatSweepFailure(target: FaultInjectionTarget, { rehearsal, count, wrong }: SweepResult): string {
  const place = { ...target, count };
  const before = rehearsal.earlierEndings.map(formatScenarioEnding);
  return [
    `${place.name}: ${place.fault.title} at ${place.fault.counts === 'calls' ? 'call' : 'write'} ${place.count}`,
    ...wrong.map((text) => `  ${text}`),
    ...(before.length === 0 ? [] : [`  before that: ${before.join(', ')}`]),
    `  again: ${formatSweepCommand(place)}`,
  ].join('\n');
}

/** Formats how a run ended, such as `paused (rejoin.deadline)`. */
export function formatScenarioEnding(ending: ScenarioEnding): string {
  const why = 'why' in ending ? ending.why : ending.code;
  return why === undefined ? ending.kind : `${ending.kind} (${why})`;
}

export function formatSweepCommand({ name, fault, count }: Omit<FaultInjectionPoint, 'scenario'>): string {
  return `npm run sweep -- ${name} --fault '${fault.title}' --at ${count}`;
}

function hashText(text: string): string {
  return createHash('md5').update(text).digest('base64');
}
