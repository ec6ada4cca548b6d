/**
 * Reads the services and containers of a machine. The caller adds `workloadQueries` to its own batch, because each round trip into a guest
 * costs a second. Further ones are needed only for containers, supervisord, users' services, and services that have stopped.
 */
import type { HostShell } from '../../clients/core/command.ts';
import {
  ifInstalled,
  optionalQuery,
  parseQueryCommandResult,
  runQueries,
  runQueryList,
  type Query,
  type QueryResults,
} from '../../clients/core/query.ts';
import {
  containerFactsQuery,
  getContainerServiceName,
  isSwarmTask,
  swarmNodeCountQuery,
  type ContainerEngine,
} from '../../clients/linux/containers.ts';
import { uptimeQuery } from '../../clients/linux/host.ts';
import {
  openrcCrashedServicesQuery,
  openrcEnabledServicesQuery,
  openrcFailedServicesQuery,
  openrcStartedServicesQuery,
} from '../../clients/linux/openrc-services.ts';
import { dockerContainersQuery, machineTimeQuery, podmanContainersQuery } from '../../clients/linux/os-facts.ts';
import { runsSystemdQuery } from '../../clients/linux/systemd/systemd.ts';
import { activeTriggersQuery, hasStopCommandQuery, unitFactsQuery, userLingersQuery } from '../../clients/linux/systemd/unit-facts.ts';
import { listServiceWorkloads, type UnitFacts } from '../../model/health/systemd-units.ts';
import {
  findWorkload,
  isRunning,
  parseUserServiceName,
  type Workload,
  type WorkloadId,
  type WorkloadReading,
} from '../../model/health/workload.ts';
import { combineQueryResults, knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import { autostartedProgramsQuery, supervisedProgramsQuery } from '../../clients/linux/supervisor.ts';
import { isSupervisedProgram, toSupervisedWorkload } from '../../model/health/supervised-programs.ts';

const unitPatterns = ['*.service', '*.target'];
const maxUsers = 16;

/** A refusal by the engine becomes the query's value, so that the query itself is unknown only if the engine has not answered. */
function withRefusalAsValue<T>(query: Query<T>): Query<QueryResult<T>> {
  return { ...query, parse: (result, host) => parseQueryCommandResult(query, result, host) };
}

export const workloadQueries = {
  units: unitFactsQuery(unitPatterns),
  triggers: activeTriggersQuery(),
  docker: withRefusalAsValue(dockerContainersQuery),
  podman: withRefusalAsValue(podmanContainersQuery),
  nowMs: machineTimeQuery,
  uptimeS: uptimeQuery,
};

type FirstResults = QueryResults<typeof workloadQueries>;
type Workloads = QueryResult<readonly Workload[]>;

/**
 * @param expected - The workloads of a baseline, which are looked up even if they have stopped. It is `undefined` while one is taken.
 * @throws ShellError if the machine does not answer.
 */
export async function readWorkloads(hostShell: HostShell, first: FirstResults, expected?: readonly WorkloadId[]): Promise<WorkloadReading> {
  const getNames = (wanted: Workload['kind']): readonly string[] | undefined =>
    expected?.flatMap(({ kind, name }) => (kind === wanted && !isSupervisedProgram(name) ? name : []));
  const units = await readServices(hostShell, first, getNames('service'));
  const service = concatenate([units, knownValue(await readSupervisedPrograms(hostShell, first, valueOrDefault(units, [])))]);
  const container = await readContainers(hostShell, first, valueOrDefault(service, []), getNames('container') ?? []);
  const addAges = (workloads: Workloads): Workloads => mapQueryResult(workloads, (all) => all.map((one) => addAge(one, first)));
  return { service: addAges(service), container: addAges(container) };
}

/** The uptime limits the age, because a VM may set its clock after its services have started. OpenRC's services have no other age. */
function addAge(workload: Workload, { nowMs, uptimeS }: FirstResults): Workload {
  const { startedAtMs = 0 } = workload;
  if (!nowMs.known) return workload;
  return { ...workload, ageMs: Math.round(Math.max(0, Math.min(nowMs.value - startedAtMs, valueOrDefault(uptimeS, Infinity) * 1000))) };
}

function concatenate(results: readonly Workloads[]): Workloads {
  return results.find(({ known }) => !known) ?? knownValue(results.flatMap((result) => valueOrDefault(result, [])));
}

/** Only a completed service that was started by hand needs this fact. Few machines have one, so it is not part of the first question. */
async function addStopCommands(hostShell: HostShell, services: readonly Workload[], uid?: number): Promise<Workloads> {
  const completed = services.filter(({ state, startMode }) => state === 'completed' && startMode === 'manual');
  const queries = completed.map(({ name }) => hasStopCommandQuery(parseUserServiceName(name).unit, uid));
  const answers = await runQueryList(hostShell, queries);
  return concatenate(
    services.map((one) =>
      mapQueryResult(answers[completed.indexOf(one)] ?? knownValue(false), (has) => [has ? { ...one, hasStopCommand: true } : one]),
    ),
  );
}

async function readServices(hostShell: HostShell, { units, triggers }: FirstResults, expected?: readonly string[]): Promise<Workloads> {
  if (!units.known) return (await readServicesWithoutSystemd(hostShell)) ?? units;
  const names = expected?.map(parseUserServiceName);
  const describe = async (listed: readonly UnitFacts[], active: FirstResults['triggers'], uid?: number): Promise<Workloads> => {
    const missing = (names ?? []).filter((name) => name.uid === uid && listed.every(({ id }) => id !== name.unit)).map(({ unit }) => unit);
    const [stopped = knownValue([])] = await runQueryList(hostShell, missing.length === 0 ? [] : [unitFactsQuery(missing, uid)]);
    const services = mapQueryResult(combineQueryResults({ stopped, active }), (facts) =>
      listServiceWorkloads({ units: [...listed, ...facts.stopped], activeTriggers: facts.active, uid }),
    );
    return services.known && expected === undefined ? addStopCommands(hostShell, services.value, uid) : services;
  };
  const results = [await describe(units.value, triggers)];
  const running = units.value
    .flatMap(({ id, subState }) => (subState === 'running' && /^user@(\d{1,10})\.service$/.exec(id)?.[1]) || [])
    .map(Number);
  const uids = names === undefined ? await filterLingeringUsers(hostShell, running) : [...new Set(names.flatMap(({ uid }) => uid ?? []))];
  for (const uid of uids.filter((one) => running.includes(one))) {
    const user = await runQueries(hostShell, { units: ifInstalled(unitFactsQuery(unitPatterns, uid)), triggers: activeTriggersQuery(uid) });
    if (!user.units.known) return user.units;
    if (user.units.value !== undefined) results.push(await describe(user.units.value, user.triggers, uid));
  }
  const isLingering = ({ name }: Workload): boolean => uids.some((uid) => name === `user@${uid}.service`);
  return mapQueryResult(concatenate(results), (all) =>
    all.map((one): Workload => (isLingering(one) ? { ...one, startMode: 'boot' } : one)),
  );
}

/** The control socket of supervisord is optional. If it stops answering after an update, its programs have vanished, which is doubtful. */
async function readSupervisedPrograms(
  hostShell: HostShell,
  { nowMs }: FirstResults,
  services: readonly Workload[],
): Promise<readonly Workload[]> {
  const supervisor = services.find((service) => /^supervisord?(\.service)?$/.test(service.name) && isRunning(service));
  if (supervisor === undefined || !nowMs.known) return [];
  const answers = combineQueryResults(
    await runQueries(hostShell, { programs: supervisedProgramsQuery, autostarted: autostartedProgramsQuery }),
  );
  const { programs, autostarted } = valueOrDefault(answers, { programs: [], autostarted: [] });
  return programs.map((program) =>
    toSupervisedWorkload(
      program,
      autostarted.some((name) => name === program.name),
      supervisor,
      nowMs.value,
    ),
  );
}

/** The query fails for a user who has just logged out. */
async function filterLingeringUsers(hostShell: HostShell, uids: readonly number[]): Promise<readonly number[]> {
  const answers = await runQueryList(hostShell, uids.map(userLingersQuery));
  return uids.filter((_, index) => answers[index]?.known === true && answers[index].value).slice(0, maxUsers);
}

/** Returns `undefined` if the machine may have systemd. Without OpenRC either, it has no services that could be listed. */
async function readServicesWithoutSystemd(hostShell: HostShell): Promise<Workloads | undefined> {
  const { hasSystemd, ...openrc } = await runQueries(hostShell, {
    hasSystemd: runsSystemdQuery,
    started: openrcStartedServicesQuery,
    enabled: openrcEnabledServicesQuery,
    failed: openrcFailedServicesQuery,
    crashed: openrcCrashedServicesQuery,
  });
  if (valueOrDefault(hasSystemd, true)) return undefined;
  if (openrc.started.known && openrc.started.value === undefined) return knownValue([]);
  return mapQueryResult(combineQueryResults(openrc), ({ started = [], enabled, failed = [], crashed }) =>
    [...new Set([...started, ...enabled])].map((name): Workload => ({
      kind: 'service',
      name,
      // A service outside the runlevels is usually a dependency of one in them.
      startMode: enabled.includes(name) ? 'boot' : 'on-demand',
      state: crashed.includes(name) ? 'failed' : started.includes(name) ? 'running' : failed.includes(name) ? 'failed' : 'stopped',
      restarts: 0,
    })),
  );
}

async function readContainers(
  hostShell: HostShell,
  first: FirstResults,
  services: readonly Workload[],
  expected: readonly string[],
): Promise<Workloads> {
  const isInUse = {
    docker: services.some((service) => /^(snap\.docker\.dockerd|docker)(\.service)?$/.test(service.name) && isRunning(service)),
    // Podman has no daemon, so its containers start at boot only with this service.
    podman: findWorkload(services, { kind: 'service', name: 'podman-restart.service' })?.startMode === 'boot',
  };
  const answers = combineQueryResults({ docker: first.docker, podman: first.podman });
  // An engine that is slow or hangs may have containers, even if none of the services shows that.
  if (!answers.known) return answers;
  const running = [...valueOrDefault(answers.value.docker, []), ...valueOrDefault(answers.value.podman, [])].map(getContainerServiceName);
  const missing = expected.filter((name) => !running.includes(name));
  const read = async (engine: ContainerEngine): Promise<Workloads> => {
    const listed = answers.value[engine];
    // An engine that is installed but turned off refuses every query.
    if (!listed.known) return isInUse[engine] || missing.length > 0 ? listed : knownValue([]);
    const names = [...listed.value, ...missing];
    const [facts = knownValue([])] = await runQueryList(
      hostShell,
      names.length === 0 ? [] : [optionalQuery(containerFactsQuery(engine, names))],
    );
    // Without that service, each of Podman's containers usually has a unit of its own, which stands for it.
    if (engine === 'podman' && !isInUse.podman)
      return mapQueryResult(facts, (all) => all.map((one) => ({ ...one, startMode: 'on-demand' })));
    if (!listed.value.some(isSwarmTask)) return facts;
    const { nodes } = await runQueries(hostShell, { nodes: swarmNodeCountQuery });
    // In a larger Swarm, tasks move to other nodes during a restart and do not return.
    const task = { trigger: 'swarm', startMode: valueOrDefault(nodes, 0) === 1 ? 'boot' : 'on-demand' } as const;
    return mapQueryResult(facts, (all) => all.map((one) => (isSwarmTask(one.name) ? { ...one, ...task } : one)));
  };
  return mapQueryResult(concatenate([await read('docker'), await read('podman')]), mergeReplicas);
}

/** The youngest of a service's tasks stands for all. If the `docker` command is Podman, each container is listed twice too. */
function mergeReplicas(containers: readonly Workload[]): readonly Workload[] {
  const oldestFirst = [...containers].sort((a, b) => (a.startedAtMs ?? 0) - (b.startedAtMs ?? 0));
  const named = oldestFirst.map((one) => ({ ...one, name: getContainerServiceName(one.name) }));
  return [...new Map(named.map((one) => [one.name, one])).values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}
