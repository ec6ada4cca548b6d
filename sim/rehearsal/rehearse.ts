/** `proxroll rehearse` without its terminal: from a look at the real cluster, or a scenario, to what a run there would come to. */
import { configSchema, type Config } from '../../src/config/schema.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import { isBlockingFinding } from '../../src/model/run/finding.ts';
import type { Plan } from '../../src/model/plan/plan.ts';
import type { RehearsalEnd, RehearsalProgress, RehearsalReport, RehearsalResult } from '../../src/model/run/rehearsal.ts';
import type { ClusterState } from '../../src/model/cluster/cluster-state.ts';
import { needsTargetNode } from '../../src/model/guests/evacuation-method.ts';
import { getNextWindowOpeningMs } from '../../src/engine/safety/time-left.ts';
import { parseFailOption } from './fail-option.ts';
import { buildClusterCopy } from './cluster-copy/cluster.ts';
import { simulateRun, type SimulatedRunOptions } from './simulated-run.ts';
import { formatRehearsalAsScenario } from './save-scenario.ts';
import { parseScenario, type Scenario } from '../scenario/scenario.ts';
import { rehearseEverySingleFault, TurnStateRecorder } from './single-faults.ts';
import { addCertificatesToWorld, omitSkippedCertificates } from './cluster-copy/certificates.ts';
import { addExportersToWorld, omitSkippedExporters } from './cluster-copy/exporters.ts';
import { addOperatingSystemsToWorld } from './cluster-copy/operating-systems.ts';
import { addUnifiNetworksToWorld, omitSkippedDevices } from './cluster-copy/unifi.ts';
import { planSimulatedCluster, listCopyDifferences, type DiscoveryWithPlan } from './compare-plans.ts';

/** What is rehearsed. */
export interface RehearsalSetup {
  readonly scenario: Scenario;
  readonly config: Config;
  /** Of the twin, as is the plan. */
  readonly snapshot: ClusterState;
  readonly plan: Plan;
  /** In what the twin is not like the real cluster; empty for a scenario. */
  readonly missing: readonly string[];
  /** Missing for a scenario. */
  readonly real?: DiscoveryWithPlan;
}

export interface RehearsalRequest {
  readonly version: string;
  /** What goes wrong, as `--fail` takes it. */
  readonly fail: readonly string[];
  readonly everySingleFault: boolean;
  /** Whether the twin is wanted as a scenario file. */
  readonly save: boolean;
  /** Told as often as there is anything to tell. */
  readonly onPart?: (part: RehearsalProgress) => void;
}

/** The twin of a real cluster, held against it: where the two lead to other decisions is part of what is missing. */
export async function prepareClusterRehearsal(real: DiscoveryWithPlan, given: Config, seed: number): Promise<RehearsalSetup> {
  const withoutLeft = [omitSkippedDevices, omitSkippedCertificates, omitSkippedExporters];
  const config = withoutLeft.reduce((rest, without) => without(rest, real.plan), given);
  const copied = buildClusterCopy(real.snapshot);
  const parts = [addOperatingSystemsToWorld, addUnifiNetworksToWorld, addCertificatesToWorld, addExportersToWorld];
  const twin = { ...copied, world: parts.reduce((world, withPart) => withPart(world, real.plan, config), copied.world) };
  const look = await planSimulatedCluster(twin, config);
  const scenario: Scenario = {
    file: 'twin',
    intent: 'The twin must end as the cluster would',
    world: twin.world,
    ownNode: twin.ownNode,
    only: [],
    seed,
    config,
    do: [],
    expect: { run: 'finished' },
  };
  return {
    scenario,
    config,
    snapshot: look.snapshot,
    plan: look.plan,
    missing: [...twin.missing, ...listCopyDifferences(real, look)],
    real,
  };
}

/** @throws ScenarioFileError naming file, line and word */
export async function prepareScenarioRehearsal(text: string, file: string, seed: number | undefined): Promise<RehearsalSetup> {
  const scenario = parseScenario(text, file);
  const config = configSchema.parse(scenario.config);
  const { snapshot, plan } = await planSimulatedCluster(scenario, config);
  return { scenario: { ...scenario, seed: seed ?? scenario.seed }, config, snapshot, plan, missing: [] };
}

/** @throws InvalidFaultError for words of `fail` that mean nothing here */
export async function runRehearsal(stand: RehearsalSetup, wanted: RehearsalRequest): Promise<RehearsalReport> {
  const { scenario, config, snapshot, plan, missing, real } = stand;
  const { version, fail, everySingleFault: every, onPart = () => undefined } = wanted;
  const stage = { world: scenario.world, ownNode: scenario.ownNode, config, snapshot, plan };
  const wishes = fail.map((words) => parseFailOption(words, stage));
  const struck: Scenario = { ...scenario, do: [...scenario.do, ...wishes.map((wish) => wish.deed)] };
  const startMs = real === undefined ? undefined : findEarliestStartMs(real, config);
  const options: SimulatedRunOptions = { version, seed: scenario.seed, ...(startMs === undefined ? {} : { startMs }) };
  const worlds = new TurnStateRecorder();
  const partOf = createProgressTracker(plan);
  const blocked = real !== undefined && startMs === undefined;
  const { rehearsed, problems } = blocked
    ? { rehearsed: buildBlockedRehearsal(real), problems: [] }
    : await simulateRun(struck, {
        ...options,
        onEvent: (event, world) => {
          worlds.listen(event, world);
          onPart(partOf(event));
        },
      });
  return {
    cluster: scenario.world.name ?? scenario.ownNode,
    missing,
    plan,
    rehearsed,
    problems:
      real === undefined && fail.length === 0
        ? problems.filter((text) => !rehearsed.broken.includes(text) && !rehearsed.unstruck.includes(text))
        : [],
    ...(every && !blocked ? { singleFaults: await rehearseEverySingleFault(scenario, config, plan, worlds, options, onPart) } : {}),
    ...(real === undefined ? {} : getReportTimes(real, startMs)),
    ...(real === undefined || !wanted.save
      ? {}
      : {
          scenarioText: formatRehearsalAsScenario({
            scenario,
            config,
            wishes,
            end: await getReplayedEnd(rehearsed.end, struck, version),
            takenAtMs: real.snapshot.takenAtMs,
            missing,
          }),
        }),
  };
}

/** By far the most work is to look at all guests again whenever one of them has arrived. The HA manager's arrive untold, and are spread like the others. */
function createProgressTracker({ tracks }: Plan): (event: RunEvent) => RehearsalProgress {
  const workOn = new Map(
    tracks.map(({ node, guests }) => [node, 1 + 2 * guests.filter(({ way }) => needsTargetNode(way) && way !== 'ha-manager').length]),
  );
  const work = [...workOn.values()].reduce((sum, one) => sum + one, 0);
  const done = new Set<string>();
  let [before, moved] = [0, 0];
  return (event) => {
    if (event.type === 'guest.arrived') moved++;
    if (event.type === 'node.done' && !done.has(event.node)) {
      done.add(event.node);
      before += workOn.get(event.node) ?? 0;
      moved = 0;
    }
    return { of: 'nodes', done: done.size, all: tracks.length, share: work === 0 ? 1 : Math.min(1, (before + moved) / work) };
  };
}

/** When a run could begin there: a closed maintenance window opens by itself. @returns nothing when more is in the way */
function findEarliestStartMs({ snapshot, findings }: DiscoveryWithPlan, config: Config): number | undefined {
  const inTheWay = findings.filter(isBlockingFinding);
  if (inTheWay.some(({ check }) => check !== 'window')) return undefined;
  return inTheWay.length === 0 ? snapshot.takenAtMs : getNextWindowOpeningMs(config, snapshot.takenAtMs);
}

function getReportTimes(
  { snapshot: { takenAtMs } }: DiscoveryWithPlan,
  startMs: number | undefined,
): Pick<RehearsalReport, 'takenAtMs' | 'beginsAtMs'> {
  return { takenAtMs, ...(startMs === undefined || startMs === takenAtMs ? {} : { beginsAtMs: startMs }) };
}

/** A replay has neither the windows nor what only the real cluster has, so an end that may come from there is looked for anew. */
async function getReplayedEnd(end: RehearsalEnd, struck: Scenario, version: string): Promise<RehearsalEnd> {
  if (end.kind !== 'blocked' && !(end.kind === 'paused' && end.code === 'window.closed')) return end;
  const { rehearsed } = await simulateRun({ ...struck, config: { ...struck.config, windows: [] } }, { version, seed: struck.seed });
  return rehearsed.end;
}

/** What keeps the real cluster from a run keeps its twin from one, also where the twin does not show it. */
function buildBlockedRehearsal({ findings }: DiscoveryWithPlan): RehearsalResult {
  return {
    end: { kind: 'blocked', findings },
    findings,
    acts: [],
    margins: [],
    turns: [],
    broken: [],
    unstruck: [],
    guestsDown: [],
    tookMs: 0,
  };
}
