/**
 * However a run ends, `report --json` lists every interruption and reboot that it has caused and none that did not happen, and counts the
 * packages that were installed. Its last notification gives each machine the same outcome. Invariant 55 judges the report's text.
 */
import { isDeepStrictEqual } from 'node:util';
import { parse, stringify } from 'yaml';
import { listReportMismatches } from '../../sim/invariants/report/report-mismatches.ts';
import type { ReportClaims } from '../../sim/invariants/report/report-text.ts';
import { readRunEffects } from '../../sim/invariants/report/run-effects.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import type { World } from '../../sim/world/world.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import { openCluster, type TestCluster } from './clusters.ts';
import { runDisturbances, type RunDisturbanceName } from './run-disturbances.ts';

interface JsonGuest {
  readonly vmid: number;
  readonly interruptedMs: number;
  readonly mayHaveStopped?: boolean;
  readonly operations: readonly { readonly restarted?: boolean }[];
}

interface JsonTurn {
  readonly machine: string;
  readonly outcome: string;
  readonly reboot?: object;
  readonly spans: readonly { readonly kind: string; readonly untouched?: boolean }[];
  readonly packagesState: 'installed' | 'planned';
  readonly packages: readonly { readonly name: string; readonly from: string | undefined; readonly isUnconfigured?: boolean }[];
}

interface JsonReport {
  readonly phase: string;
  readonly machines: readonly { readonly name: string; readonly outcome: string }[];
  readonly guests: readonly JsonGuest[];
  readonly nodes: readonly JsonTurn[];
  readonly totals: { readonly packages: number; readonly reboots: number; readonly guestsInterrupted: number };
}

/** Cancels one run, and disturbs another in a way that the seed chooses. */
export async function checkReportMatchesRun(cluster: TestCluster, seed: number): Promise<readonly string[]> {
  const others = (Object.keys(runDisturbances) as readonly RunDisturbanceName[]).filter((name) => name !== 'cancel');
  return [
    ...(await checkReportOfDisturbedRun(cluster, seed, 'cancel')),
    ...(await checkReportOfDisturbedRun(cluster, seed, others[seed % others.length] ?? 'none')),
  ];
}

export async function checkReportOfDisturbedRun(cluster: TestCluster, seed: number, name: RunDisturbanceName): Promise<readonly string[]> {
  const { settings, arrange } = runDisturbances[name];
  const receivers = { owner: { kind: 'mail', to: ['root'], about: ['finished', 'abandoned'] } };
  const program = await openCluster({ ...cluster, config: stringify({ ...(parse(cluster.config) as object), ...settings, receivers }) });
  const { world } = program;
  const random = new SeededRandom(seed).stream(name);
  const messages: NotificationMessage[] = [];
  program.onTold = (_receiver, message) => void messages.push(message);
  arrange(program, random);
  await program.runs();
  // A run that the checks do not admit has no report.
  if ((await readReport(program)).phase === 'none') return [];
  await endPausedRun(program, random.chance(0.5));
  // The HA manager may still be acting on a request of the run.
  await program.clock.pass(10 * 60_000);
  const effects = readRunEffects({ facts: world.log.entries, journal: [], world }, { from: 0, to: world.log.entries.length });
  // The refresh after the run may send a message of its own about open problems.
  const message = messages.filter(({ kind }) => kind !== 'problems').at(-1);
  const report = await readReport(program);
  const outcomes = report.machines.map(({ name, outcome }) => ({ name, outcome }));
  return [
    ...listReportMismatches(toClaims(report, world), effects),
    ...(message === undefined || isDeepStrictEqual(message.machines, outcomes)
      ? []
      : [`the last notification has ${JSON.stringify(message.machines)}, but the report has ${JSON.stringify(outcomes)}`]),
  ].map((violation) => `${name}: ${violation}`);
}

async function readReport(program: SimulatedProgram): Promise<JsonReport> {
  return JSON.parse((await program.calls(['report', '--json'])).out) as JsonReport;
}

/** The operator may resume once, without having repaired anything, and cancels a run that is still paused. */
async function endPausedRun(program: SimulatedProgram, triesResuming: boolean): Promise<void> {
  for (const command of [...(triesResuming ? [['resume', '--now']] : []), ['cancel']]) {
    if ((await readReport(program)).phase !== 'paused') return;
    await program.clock.pass(20 * 60_000);
    await program.calls(command);
    await program.ends();
  }
}

function toClaims({ guests, nodes: turns, totals }: JsonReport, world: World): ReportClaims {
  const isInterrupted = ({ interruptedMs, operations }: JsonGuest) => interruptedMs > 0 || operations.some(({ restarted }) => restarted);
  const getTitle = ({ vmid }: JsonGuest): string => world.guests.findIncludingDeleted(vmid)?.title ?? `guest ${vmid}`;
  const findTurn = (machine: string) => turns.find((turn) => turn.machine === machine);
  const hasBegun = (machine: string, kind: RegExp): boolean =>
    findTurn(machine)?.spans.some((span) => kind.test(span.kind) && span.untouched !== true) === true;
  return {
    interrupted: guests.filter(isInterrupted).map(getTitle),
    possiblyInterrupted: guests.filter(({ mayHaveStopped }) => mayHaveStopped).map(getTitle),
    rebootedNodes: turns.flatMap(({ machine, reboot }) => (reboot === undefined ? [] : machine)),
    rebootingNodes: [],
    hasRestarted: (machine) => hasBegun(machine, /^restart$/),
    hasUncountedPackages: (machine) =>
      findTurn(machine)?.packagesState === 'planned' &&
      ['failed', 'stopped'].includes(findTurn(machine)?.outcome ?? '') &&
      hasBegun(machine, /^upgrade$/),
    installed: new Map(
      turns.flatMap(({ machine, packagesState, packages }) => (packagesState === 'installed' ? [[machine, packages]] : [])),
    ),
    totals: { packages: totals.packages, reboots: totals.reboots, interrupted: totals.guestsInterrupted },
  };
}
