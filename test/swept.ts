/**
 * What is swept: four settled worlds in which all goes well, and every scenario of `test/scenarios` on top of what goes
 * wrong in it already. A place in the sweep is named by scenario, fault and count, and one command repeats it.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { RandomStream } from '../sim/runtime/random.ts';
import type { ScenarioEnding } from '../sim/scenario/runner-types.ts';
import { parseScenario } from '../sim/scenario/scenario.ts';
import type { Scenario } from '../sim/scenario/scenario.ts';
import { sweepCases, sweepFaults, sweepOne } from './sweep-places.ts';
import type { SweepCase, SweepMoment, SweepResult } from './sweep-places.ts';
import { scenarioNames, scenariosFolder } from './golden-log.ts';
import { runProxrollAgent } from './sim/scenario-agent.ts';

export interface Swept {
  readonly name: string;
  readonly scenario: Scenario;
}

const patched = 'packages-pending: 0, reboots: 1, maintenance: false, up: true, member: true, whole: true';
const untouched = 'guests: { each: { running: true, interruptions: 0, at-home: true } }';
const settled: Readonly<Record<string, string>> = {
  'settled-three-nodes': `intent: Three nodes must be patched\nworld: three-nodes\nexpect: { run: finished, nodes: { each: { ${patched} } }, ${untouched} }`,
  // pve5 has nothing pending, and a guest that must not be moved is stopped with its owner's leave; containers move by a restart.
  'settled-five-nodes': `intent: Five nodes with HA must be patched\nworld: five-nodes\nconfig: { guests: { by_vmid: { '111': shutdown } } }
expect: { run: finished, nodes: { each: { packages-pending: 0, maintenance: false, up: true, member: true, whole: true } }, guests: { each: { running: true, at-home: true } } }`,
  'settled-lone-node': `intent: A lone node must be patched\nworld: lone-node\nconfig: { guests: { default: shutdown } }
expect: { run: finished, nodes: { each: { packages-pending: 0, reboots: 1, up: true, whole: true } }, guests: { each: { running: true, interruptions: 1, at-home: true } } }`,
  'settled-two-nodes': `intent: Two nodes that need no majority must be patched\nworld: two-nodes\nquorum: { two-node: true }\nexpect: { run: finished, nodes: { each: { ${patched} } }, ${untouched} }`,
};

/** The settled worlds first. */
export function sweptNames(): readonly string[] {
  return [...Object.keys(settled), ...scenarioNames().filter((name) => existsSync(join(scenariosFolder, name, 'scenario.yaml')))];
}

/** @throws ScenarioFileError for a scenario that cannot be read */
export function readSwept(name: string): Swept {
  const inline = settled[name];
  const path = join(scenariosFolder, name, 'scenario.yaml');
  return { name, scenario: inline === undefined ? parseScenario(readFileSync(path, 'utf8'), name) : parseScenario(inline, name) };
}

interface Of {
  readonly name: string;
  readonly scenario: Scenario;
}
export type SweepPlace = SweepCase & Of;
export type Struck = SweepPlace | (SweepMoment & Of);

/** Every place of this one. @param known to take only places that differ from all that were taken with the same set before (`test/turns.ts`) */
export async function placesOf({ name, scenario }: Swept, known?: Set<string>): Promise<readonly SweepPlace[]> {
  return (await sweepCases(scenario, runProxrollAgent, known)).map((place) => ({ name, scenario, ...place }));
}

/** The settled worlds have none. */
export function hasLog({ name }: Swept): boolean {
  return existsSync(logOf(name));
}

export function logOf(name: string): string {
  return join(scenariosFolder, name, 'expected.log');
}

/**
 * Moments at which something happened in its golden log, each with a fault; where it went like another scenario until then, nothing new is found.
 * No run is needed to know them, while `placesOf` makes one.
 * @param known the ways that the logs of scenarios before this one went, to which its own is added
 */
export function momentsOf(
  { name, scenario }: Swept,
  known: Set<string>,
  { size, seed, faults }: { readonly size: number; readonly seed: number; readonly faults: readonly string[] },
): readonly (SweepMoment & Of)[] {
  const { intent: _intent, file: _file, do: _deeds, expect: _expect, ...beginning } = scenario;
  let way = hashOf(JSON.stringify(beginning));
  const times = readFileSync(logOf(name), 'utf8')
    .split('\n')
    .flatMap((line) => {
      way = hashOf(`${way}${line}`);
      const [, hours, minutes, seconds] = /^T\+(\d+):(\d\d):(\d\d) /.exec(line) ?? [];
      if (known.has(way) || seconds === undefined) return [];
      known.add(way);
      return [((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000];
    });
  const dice = new RandomStream(`sweep/${seed}/${name}`, false);
  const among = sweepFaults.filter(({ title }) => faults.includes(title));
  return sampleOf([...new Set(times)], size, seed).flatMap((timeMs) => {
    const fault = among[Math.floor(dice.next() * among.length)];
    return fault === undefined ? [] : [{ name, scenario, fault, fromMs: timeMs + Math.floor(dice.next() * 1_000) }];
  });
}

export function strikeAt(place: Struck): Promise<SweepResult> {
  return sweepOne(place.scenario, runProxrollAgent, place);
}

/** As many of the places as asked for, spread over all of them; another seed takes others. */
export function sampleOf<T>(places: readonly T[], size: number, seed: number): readonly T[] {
  if (size >= places.length) return places;
  const stream = new RandomStream(`sweep/${seed}`, false);
  const width = places.length / size;
  return Array.from({ length: size }, (_, at) => places[Math.floor((at + stream.next()) * width)]).flatMap((place) => place ?? []);
}

/** What went wrong at a place, with the command that repeats it. */
export function failureText(struck: Struck, { rehearsal, count, wrong }: SweepResult): string {
  const place = { ...struck, count };
  const before = rehearsal.earlierEndings.map(endingText);
  return [
    `${place.name}: ${place.fault.title} at ${place.fault.counts === 'calls' ? 'call' : 'write'} ${place.count}`,
    ...wrong.map((text) => `  ${text}`),
    ...(before.length === 0 ? [] : [`  before that: ${before.join(', ')}`]),
    `  again: ${commandFor(place)}`,
  ].join('\n');
}

/** `paused (rejoin.deadline)`. */
export function endingText(ending: ScenarioEnding): string {
  const why = 'why' in ending ? ending.why : ending.code;
  return why === undefined ? ending.kind : `${ending.kind} (${why})`;
}

export function commandFor({ name, fault, count }: Omit<SweepPlace, 'scenario'>): string {
  return `npm run sweep -- ${name} --fault '${fault.title}' --at ${count}`;
}

function hashOf(text: string): string {
  return createHash('md5').update(text).digest('base64');
}
