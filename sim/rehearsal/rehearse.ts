/**
 * The logic of `proxroll rehearse`: it builds a simulated world from the real cluster or a scenario file, runs on it and
 * returns the report.
 */
import { convertConfigValue } from '../../src/upgrade/config-text.ts';
import { configSchema, type Config } from '../../src/config/schema.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import { isBlockingFinding, type Finding } from '../../src/model/run/finding.ts';
import { type Plan, listPlannedTurns } from '../../src/model/plan/plan.ts';
import type {
  AssumedSpeeds,
  RehearsalOutcome,
  RehearsalProgress,
  RehearsalReport,
  RehearsalResult,
} from '../../src/model/run/rehearsal.ts';
import type { ClusterState } from '../../src/model/cluster/cluster-state.ts';
import { evacuationNeedsTargetNode } from '../../src/model/guest-policies/evacuation-method.ts';
import { getNextWindowOpeningMs } from '../../src/engine/time-budget/time-left.ts';
import { placeholderCveIds } from '../packages/apt-state.ts';
import { getLinkMbit } from '../cluster/links.ts';
import { defaultLatencies, type WorldSpec } from '../world/spec.ts';
import { parseFailOption } from './fail-option.ts';
import { addGuestProtectionToWorld, listAssumptionsAboutBackups } from './cluster-copy/guest-protection.ts';
import { buildClusterCopy } from './cluster-copy/cluster.ts';
import { simulateRun, type SimulatedRunOptions } from './simulated-run.ts';
import { formatRehearsalAsScenario } from './save-scenario.ts';
import { parseScenario, type Scenario } from '../scenario/scenario.ts';
import { rehearseEverySingleFault, TurnStateRecorder } from './single-faults.ts';
import { addCertificatesToWorld } from './cluster-copy/certificates.ts';
import { addExportersToWorld } from './cluster-copy/exporters.ts';
import { addOperatingSystemsToWorld } from './cluster-copy/operating-systems.ts';
import { addUnifiNetworksToWorld } from './cluster-copy/unifi.ts';
import { planSimulatedCluster, type DiscoveryWithPlan } from './compare-plans.ts';
import { listCopyDifferences, listUncopiedRemarks } from './copy-differences.ts';
import { addStoredStateToWorld } from './cluster-copy/state-files.ts';
import { addHookProgramsToWorld, listUnsimulatedHooks } from './cluster-copy/hooks.ts';
import { applyRunSchedule, findSchedule } from '../../src/config/schedules.ts';
import { rejectWithheldVersions } from './cluster-copy/withheld-versions.ts';
import { addEndedWorkloadsToWorld } from './cluster-copy/ended-workloads.ts';
import { addBackupJobsToWorld } from './cluster-copy/backup-jobs.ts';
import { withLimitsAsSettings } from '../../src/config/node-settings.ts';
import { describeNodeLimit } from '../../src/model/run/node-limit.ts';

/** The simulated cluster, configuration and plan that a rehearsal starts from. */
export interface RehearsalSetup {
  readonly scenario: Scenario;
  readonly config: Config;
  /** The discovered state of the simulated cluster. The findings and the plan are also those of that cluster. */
  readonly cluster: ClusterState;
  readonly findings: readonly Finding[];
  readonly plan: Plan;
  /** What the copy leaves out or assumes. This list and the next are empty for a scenario. */
  readonly missing: readonly string[];
  /** The findings, plan entries and dependencies in which the copy differs from the real cluster. */
  readonly differences: readonly string[];
  /** The state, findings and plan of the real cluster. A scenario has none. */
  readonly real?: DiscoveryWithPlan;
}

export interface RehearsalRequest {
  readonly version: string;
  /** The faults to inject, in the syntax of `--fail`. */
  readonly fail: readonly string[];
  readonly everySingleFault: boolean;
  /** If true, the report includes the cluster copy as a scenario file. */
  readonly save: boolean;
  /** Receives progress updates. */
  readonly onPart?: (part: RehearsalProgress) => void;
}

/** Builds a copy of the real cluster, plans it too, and compares the two. */
export async function prepareClusterRehearsal(real: DiscoveryWithPlan, originalConfig: Config, seed: number): Promise<RehearsalSetup> {
  const { timerLimits = [] } = real;
  const written: Config = { ...withLimitsAsSettings(originalConfig, timerLimits), alertmanager: 'none', prometheus: 'none' };
  const { schedule, targets } = real.plan;
  const config = applyRunSchedule(written, schedule);
  const copy = buildClusterCopy(real.cluster);
  const withSystems = addOperatingSystemsToWorld(
    addStoredStateToWorld(copy.world, rejectWithheldVersions(real), config),
    real.record,
    config,
  );
  const parts = [
    addBackupJobsToWorld,
    addEndedWorkloadsToWorld,
    addUnifiNetworksToWorld,
    addCertificatesToWorld,
    addExportersToWorld,
    addHookProgramsToWorld,
  ];
  const scenario: Scenario = {
    file: 'cluster copy',
    intent: 'The simulated copy must behave like the real cluster',
    world: parts.reduce((world, withPart) => withPart(world, real.plan, config), addGuestProtectionToWorld(withSystems, real)),
    ownNode: copy.ownNode,
    only: [],
    ...(schedule === undefined ? omitUndefined({ targets: targets?.requested }) : { schedule: schedule.name }),
    selections: real.record.selections,
    ...omitUndefined({ reservations: real.record.reservations }),
    seed,
    config: written,
    do: [],
    expect: { run: 'finished' },
  };
  const simulated = await planSimulatedCluster({ ...scenario, startMs: copy.startMs }, config);
  const missing = [
    ...timerLimits.map(
      (limit) => `${describeNodeLimit(limit)}; "${limit.skips === 'reboot' ? 'reboot: never' : 'patch: false'}" stands for that here`,
    ),
    ...copy.missing,
    ...(originalConfig.alertmanager === 'none' ? [] : ['Alertmanager: no silence is created, and no alert is waited for']),
    ...(originalConfig.prometheus === 'none' ? [] : ['Prometheus: it is not asked whether it reaches an exporter']),
    ...listUnsimulatedHooks(real.plan),
    ...listAssumptionsAboutBackups(real),
    ...listAssumptionsAboutMachines(real.plan),
    ...(namesCves(real.plan) ? [`CVE ids; ${placeholderCveIds.join()} stands for those that a changelog names`] : []),
    ...listUncopiedRemarks(real, simulated),
  ];
  const { cluster, findings, plan } = simulated;
  return { scenario, config, cluster, findings, plan, missing, differences: listCopyDifferences(real, simulated), real };
}

const assumptionsByStage: Readonly<Record<string, string>> = {
  guests: 'the applications in guests; every update is assumed to succeed, and to leave them working',
  machines: 'the clients of backup and file servers; the servers are assumed to be idle',
  unifi: 'the cabling of network devices; no device is assumed to disconnect a node',
  certificates: 'why a certificate is due; it is simulated as expiring within a day',
};

function namesCves(plan: Plan): boolean {
  return listPlannedTurns(plan).some(({ set }) => set?.changes.some((change) => change.namesCves === true) === true);
}

function listAssumptionsAboutMachines({ machines = [] }: Plan): readonly string[] {
  const stopped = machines.flatMap(({ machine, isStopped }) =>
    isStopped === true ? `${machine}: its updates, which are unknown until it runs` : [],
  );
  return [...new Set(machines.flatMap(({ stage }) => assumptionsByStage[stage] ?? [])), ...stopped];
}

/**
 * Builds the setup for a rehearsal from the text of a scenario file.
 *
 * @throws ScenarioFileError with the file, line and key of each problem.
 */
export async function prepareScenarioRehearsal(text: string, file: string, seed: number | undefined): Promise<RehearsalSetup> {
  const scenario = parseScenario(text, file, convertConfigValue);
  const written = configSchema.parse(scenario.config);
  const config = applyRunSchedule(written, findSchedule(written, scenario.schedule ?? '')?.settings);
  const { cluster, findings, plan } = await planSimulatedCluster(scenario, config);
  return { scenario: { ...scenario, seed: seed ?? scenario.seed }, config, cluster, findings, plan, missing: [], differences: [] };
}

/**
 * Runs the rehearsal and returns its report.
 *
 * @throws InvalidFaultError if an entry of `fail` is invalid or does not apply to this plan.
 */
export async function runRehearsal(setup: RehearsalSetup, request: RehearsalRequest): Promise<RehearsalReport> {
  const { scenario, config, cluster, plan, missing, differences, real } = setup;
  const { version, fail, everySingleFault: every, onPart = () => undefined } = request;
  const targets = { world: scenario.world, ownNode: scenario.ownNode, config, cluster, plan };
  const requestedFaults = fail.map((words) => parseFailOption(words, targets));
  const scenarioWithFaults: Scenario = { ...scenario, do: [...scenario.do, ...requestedFaults.map((requested) => requested.action)] };
  const startMs = real === undefined ? undefined : findEarliestStartMs(real, config);
  const options: SimulatedRunOptions = { version, seed: scenario.seed, ...(startMs === undefined ? {} : { startMs }) };
  const worlds = new TurnStateRecorder();
  const toProgress = createProgressTracker(plan);
  const blocked = real !== undefined && startMs === undefined;
  const { rehearsed, problems } = blocked
    ? { rehearsed: buildBlockedRehearsal(real), problems: [] }
    : await simulateRun(scenarioWithFaults, {
        ...options,
        onEvent: (event, world) => {
          worlds.listen(event, world);
          onPart(toProgress(event));
        },
      });
  return {
    cluster: scenario.world.name ?? scenario.ownNode,
    missing,
    assumed: getAssumedSpeeds(scenario.world),
    // A blocked rehearsal shows only what was found on the real cluster.
    ...(blocked ? { differences: [], plan: real.plan } : { differences, plan }),
    rehearsed,
    problems:
      real === undefined && fail.length === 0
        ? problems.filter((text) => !rehearsed.broken.includes(text) && !rehearsed.notInjected.includes(text))
        : [],
    ...(every && !blocked ? { singleFaults: await rehearseEverySingleFault(scenario, config, plan, worlds, options, onPart) } : {}),
    ...(real === undefined ? {} : getReportTimes(real, startMs)),
    ...(real === undefined || !request.save
      ? {}
      : {
          scenarioText: formatRehearsalAsScenario({
            scenario,
            config,
            requestedFaults,
            end: await getReplayedEnd(rehearsed.end, scenarioWithFaults, version),
            takenAtMs: real.cluster.takenAtMs,
            missing: [...missing, ...differences],
          }),
        }),
  };
}

function getAssumedSpeeds(world: WorldSpec): AssumedSpeeds {
  const bootsMs = Object.values(world.nodes).map(({ bootMs }) => bootMs ?? world.latencies?.bootMs ?? defaultLatencies.bootMs);
  return { linkMbit: getLinkMbit(world), shortestBootMs: Math.min(...bootsMs), longestBootMs: Math.max(...bootsMs) };
}

/**
 * Estimates progress mainly from guest moves, because rediscovering all guests after each move dominates the CPU time. Moves by
 * the HA manager produce no events and are not counted separately.
 */
function createProgressTracker({ nodePlans }: Plan): (event: RunEvent) => RehearsalProgress {
  const workByNode = new Map(
    nodePlans.map(({ node, guests }) => [
      node,
      1 + 2 * guests.filter(({ method }) => evacuationNeedsTargetNode(method) && method !== 'ha-manager').length,
    ]),
  );
  const work = [...workByNode.values()].reduce((sum, item) => sum + item, 0);
  const done = new Set<string>();
  let [before, moved] = [0, 0];
  return (event) => {
    if (event.type === 'guest.arrived') moved++;
    if (event.type === 'node.done' && !done.has(event.machine)) {
      done.add(event.machine);
      before += workByNode.get(event.machine) ?? 0;
      moved = 0;
    }
    return { of: 'nodes', done: done.size, all: nodePlans.length, share: work === 0 ? 1 : Math.min(1, (before + moved) / work) };
  };
}

/**
 * Returns the earliest time at which a run could start, waiting for the maintenance window if necessary. Returns `undefined` if
 * anything else blocks it.
 */
function findEarliestStartMs({ cluster, findings }: DiscoveryWithPlan, config: Config): number | undefined {
  const blocking = findings.filter(isBlockingFinding);
  if (blocking.some(({ check }) => check !== 'window')) return undefined;
  return blocking.length === 0 ? cluster.takenAtMs : getNextWindowOpeningMs(config, cluster.takenAtMs);
}

function getReportTimes(
  { cluster: { takenAtMs } }: DiscoveryWithPlan,
  startMs: number | undefined,
): Pick<RehearsalReport, 'takenAtMs' | 'beginsAtMs'> {
  return { takenAtMs, ...(startMs === undefined || startMs === takenAtMs ? {} : { beginsAtMs: startMs }) };
}

/**
 * A saved scenario has neither maintenance windows nor the real cluster's findings, so an outcome that depends on them is
 * simulated again.
 */
async function getReplayedEnd(end: RehearsalOutcome, scenarioWithFaults: Scenario, version: string): Promise<RehearsalOutcome> {
  if (end.kind !== 'blocked' && !(end.kind === 'paused' && end.code === 'window.closed')) return end;
  const { rehearsed } = await simulateRun(
    { ...scenarioWithFaults, config: { ...scenarioWithFaults.config, windows: [] } },
    { version, seed: scenarioWithFaults.seed },
  );
  return rehearsed.end;
}

/** Findings that block the real cluster also block the rehearsal, even if the copy does not reproduce them. */
function buildBlockedRehearsal({ findings }: DiscoveryWithPlan): RehearsalResult {
  return {
    end: { kind: 'blocked', findings },
    findings,
    acts: [],
    margins: [],
    turns: [],
    broken: [],
    notInjected: [],
    guestsDown: [],
    tookMs: 0,
  };
}
