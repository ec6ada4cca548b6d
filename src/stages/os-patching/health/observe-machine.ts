/** Reads from inside a machine what is running, listening and mounted. */
import type { HostShell } from '../../../clients/core/command.ts';
import { ifInstalled, optionalQuery, runQueries, runQueryList, type QueryResults } from '../../../clients/core/query.ts';
import { listPortsOfService, listUnattributedPorts, systemdServiceByProcessQuery } from '../../../clients/linux/autostart.ts';
import { repositoryHostsQuery, resolvesNameQuery } from '../../../clients/linux/name-resolution.ts';
import {
  bootIdAndPid1StartTimeQuery,
  allListeningPortsQuery,
  firstEphemeralPort,
  interfaceAddressesQuery,
  type ListeningPort,
} from '../../../clients/linux/os-facts.ts';
import { failedUnitsQuery, hasBootedQuery } from '../../../clients/linux/systemd/systemd.ts';
import { readWorkloads, workloadQueries } from '../../../engine/health/read-workloads.ts';
import { findResolvedName, getLookupQueries, type LookupResult } from '../../../engine/health/system-health.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { getBaselineCondition, isPermanent } from '../../../gates/machine-health/services-and-containers.ts';
import { listStartedByHand } from '../../../model/health/started-by-hand.ts';
import { isRunning, serializeWorkload, type Workload, type WorkloadReading } from '../../../model/health/workload.ts';
import { getPortNumber } from '../../../gates/machine-health/ports.ts';
import { serializeInterfaceAddress } from '../../../model/health/interface-address.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import { netstatListenersQuery } from '../clients/openrc.ts';
import { openrcStartupQuery, startJobsQuery, type Startup } from '../clients/startup.ts';
import { buildAutostartKey, listBaselineWorkloads, serializeListener, type MachineHealthBaseline } from './recorded-baseline.ts';
import { observeBaselineWorkers, observeWorkers } from './observe-workers.ts';
import { activeMountsAndSharesQuery, fstabMountsAndSharesQuery, mergeShares } from '../../../clients/linux/share-mounts.ts';
import { formatFileServers } from './file-servers.ts';

export interface MachineObservation extends LookupResult {
  /** A list that could not be read is missing. */
  readonly lists: MachineHealthBaseline;
  readonly workloads: WorkloadReading;
  /** Changes when another process takes over a TCP port. It is missing if the process of one is unknown. */
  readonly portOwners?: string;
}

const healthQueries = {
  ...workloadQueries,
  // An engine that hangs leaves the containers unknown. It must not make the machine, or its node, count as unresponsive.
  docker: optionalQuery(workloadQueries.docker),
  podman: optionalQuery(workloadQueries.podman),
  listeners: ifInstalled(allListeningPortsQuery),
  plainListeners: ifInstalled(netstatListenersQuery),
  mounts: activeMountsAndSharesQuery,
  failed: failedUnitsQuery,
  addresses: interfaceAddressesQuery,
  start: bootIdAndPid1StartTimeQuery,
};

type HealthResults = QueryResults<typeof healthQueries>;

/**
 * Reads what works on a machine before it is patched, and what of that comes up by itself.
 *
 * @param ignoredServices - The services that the run itself will remove.
 * @throws UnreadableStateError if a list cannot be read, because an empty one would let any damage pass.
 */
export async function observeBaseline(hostShell: HostShell, ignoredServices: readonly string[] = []): Promise<MachineHealthBaseline> {
  const results = await runQueries(hostShell, { ...healthQueries, hosts: repositoryHostsQuery });
  unwrapQueryResultOrThrow(results.start);
  const { paths: mounts, servers, shares } = unwrapQueryResultOrThrow(results.mounts);
  const listeners = unwrapQueryResultOrThrow(chooseListeners(results))?.filter(isFixed) ?? [];
  const lists = toLists(results);
  const { service, container } = await readWorkloads(hostShell, results);
  const names = valueOrDefault(results.hosts, []);
  const [owners, fstab, ...lookups] = await runQueryList(hostShell, [
    systemdServiceByProcessQuery,
    fstabMountsAndSharesQuery,
    ...names.map(resolvesNameQuery),
  ]);
  const processes = valueOrDefault(owners, []);
  const workloads = [...unwrapQueryResultOrThrow(service), ...unwrapQueryResultOrThrow(container)]
    .filter(({ name }) => !ignoredServices.includes(name))
    .map((workload): Workload => {
      const ports = listPortsOfService(workload.name, listeners, processes);
      return ports.length === 0 ? workload : { ...workload, ports };
    });
  const permanent = workloads.filter((workload) => isPermanent(workload) && getBaselineCondition(workload) === 'steady');
  // Process 1 is systemd, which listens on behalf of socket units.
  const socketPorts = listeners.flatMap(({ place, pids }) => (pids?.includes(1) === true ? place : []));
  const bootMounts = ['/', ...(fstab.known ? fstab.value.paths : [])];
  const bootShares = mounts.filter((path) => fstab.known && fstab.value.bootShares.includes(path));
  const nofailShares = mounts.filter((path) => fstab.known && fstab.value.nofailShares.includes(path));
  const fileServers = formatFileServers([...servers, ...(fstab.known ? fstab.value.servers : [])], lists['addresses'] ?? []);
  const writableShares = [...new Set(mergeShares(shares, fstab).flatMap(({ path, isWritable }) => (isWritable ? path : [])))];
  const resolvedName = findResolvedName(names, lookups);
  return {
    ...lists,
    ...(await observeBaselineWorkers(hostShell, processes)),
    workloads: workloads.map(serializeWorkload),
    services: permanent.flatMap(({ kind, name }) => (kind === 'service' ? name : [])),
    containers: workloads.flatMap((workload) => (workload.kind === 'container' && isRunning(workload) ? workload.name : [])),
    lasting: [
      ...new Set([...socketPorts, ...permanent.flatMap(({ ports = [] }) => ports)].map((port) => buildAutostartKey('ports', port))),
      ...mounts.filter((path) => bootMounts.includes(path)).map((path) => buildAutostartKey('mounts', path)),
      ...permanent.flatMap(({ kind, name }) => (kind === 'container' ? buildAutostartKey('containers', name) : [])),
    ],
    unattributedPorts: listUnattributedPorts(listeners, processes),
    ...(bootShares.length === 0 ? {} : { bootShares }),
    ...(nofailShares.length === 0 ? {} : { nofailShares }),
    ...(fileServers.length === 0 ? {} : { fileServers }),
    ...(writableShares.length === 0 ? {} : { writableShares }),
    ...(resolvedName === undefined ? {} : { resolves: [resolvedName] }),
  };
}

/** Reads the same facts again, and repeats the name lookup of the baseline. */
export async function observeMachine(hostShell: HostShell, baseline: MachineHealthBaseline): Promise<MachineObservation> {
  const queries = { ...healthQueries, ...getLookupQueries(baseline['resolves']?.[0]) };
  const { resolves, ...results } = (await runQueries(hostShell, queries)) as HealthResults & LookupResult;
  // A completed unit such as `postgresql.service` may be what starts a running one at boot.
  const before = listBaselineWorkloads(baseline);
  const startedByHand = listStartedByHand(before);
  const expected = before.filter(
    (one) => isRunning(one) || (one.state === 'completed' && (one.isStatic !== true || startedByHand.includes(one))),
  );
  const workloads = await readWorkloads(hostShell, results, expected);
  const lists = { ...toLists(results), ...(await observeWorkers(hostShell, baseline)) };
  return { lists, workloads, ...omitUndefined({ resolves, portOwners: identifyPortOwners(results) }) };
}

/** A server's workers come and go, so its oldest process stands for it. */
function identifyPortOwners(results: HealthResults): string | undefined {
  const listeners = valueOrDefault(chooseListeners(results), undefined)?.filter(isFixed);
  const owners = listeners?.map(({ pids = [] }) => Math.min(...pids));
  return owners?.every(Number.isFinite) === true ? owners.sort().join() : undefined;
}

/** A machine that has neither systemd nor OpenRC is never known to be starting. */
export async function observeStartup(hostShell: HostShell): Promise<Startup> {
  const { booted, jobs, openrc } = await runQueries(hostShell, {
    booted: hasBootedQuery,
    jobs: startJobsQuery,
    openrc: openrcStartupQuery,
  });
  if (openrc.known) return openrc.value;
  return { isBooting: !valueOrDefault(booted, true), jobs: valueOrDefault(jobs, []) };
}

/** The value is `undefined` on a machine that has neither `ss` nor `netstat`. */
function chooseListeners({ listeners, plainListeners }: HealthResults): QueryResult<readonly ListeningPort[] | undefined> {
  const both = [listeners, plainListeners];
  return both.find((result) => result.known && result.value !== undefined) ?? both.find(({ known }) => !known) ?? listeners;
}

function isFixed({ place }: ListeningPort): boolean {
  return getPortNumber(place) < firstEphemeralPort;
}

function toLists(results: HealthResults): MachineHealthBaseline {
  const all = valueOrDefault(chooseListeners(results), undefined);
  const [listeners, ephemeral = []] = [all?.filter(isFixed), all?.filter((listener) => !isFixed(listener))];
  const addresses = valueOrDefault(results.addresses, undefined);
  return omitUndefined({
    mounts: valueOrDefault(results.mounts, undefined)?.paths,
    failed: valueOrDefault(results.failed, undefined),
    addresses: addresses?.map(({ address }) => address),
    linkAddresses: addresses?.map(serializeInterfaceAddress),
    ephemeralListeners: ephemeral.length === 0 ? undefined : ephemeral.map(serializeListener),
    start: results.start.known ? [results.start.value] : undefined,
    ports: listeners?.map(({ place }) => place),
    programs: listeners?.map(({ program = '' }) => program),
  });
}
