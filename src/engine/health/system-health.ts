/** Reads the state inside a guest or another machine: whether it has booted, its failed units, its mounts, and whether it resolves names. */
import type { HostShell } from '../../clients/core/command.ts';
import { runQueries, runQueryList, tryQuery, type Query, type QueryResults } from '../../clients/core/query.ts';
import { activeMountsAndSharesQuery, fstabMountsAndSharesQuery } from '../../clients/linux/share-mounts.ts';
import { repositoryHostsQuery, resolvesNameQuery } from '../../clients/linux/name-resolution.ts';
import {
  bootIdAndPid1StartTimeQuery,
  dataFileSystemMountsQuery,
  globalIpAddressesQuery,
  listeningPortsQuery,
} from '../../clients/linux/os-facts.ts';
import { failedUnitsQuery, hasBootedQuery } from '../../clients/linux/systemd/systemd.ts';
import {
  listFailedStarts,
  listMissingNofailShares,
  listNameResolutionRegressions,
  listSystemRegressions,
} from '../../gates/machine-health/health-baseline.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import type { SystemBaseline } from '../../model/health/health.ts';
import { listVmidsAwaitingStart } from '../../model/run/temporary-change.ts';
import { getLocalShell, type RunContext } from '../context/run-context.ts';
import { unwrapQueryResultOrThrow } from '../errors/transient-errors.ts';
import { isRunning, listKnownWorkloads, parseWorkload, serializeWorkload } from '../../model/health/workload.ts';
import { readWorkloads, workloadQueries } from './read-workloads.ts';
import type { ServerAddress } from '../../ports/net.ts';
import { listStartedByHand } from '../../model/health/started-by-hand.ts';

const systemQueries = {
  start: bootIdAndPid1StartTimeQuery,
  addresses: globalIpAddressesQuery,
  booted: hasBootedQuery,
  ...workloadQueries,
  mounts: dataFileSystemMountsQuery,
};

export interface SystemReading {
  readonly system: SystemBaseline;
  readonly addresses: readonly string[];
  /** The sockets on which the machine listens, each written as `ADDRESS:PORT`. */
  readonly ports: readonly string[];
  /** The servers of the shares that it has mounted, or that are in its fstab. */
  readonly shareServers: readonly ServerAddress[];
}

/** @throws ShellError or UnreadableStateError if commands cannot be run in the machine. */
export async function readSystemBaseline(hostShell: HostShell): Promise<SystemReading> {
  const queries = {
    ...systemQueries,
    failed: failedUnitsQuery,
    listeners: listeningPortsQuery,
    mounts: activeMountsAndSharesQuery,
    fstab: fstabMountsAndSharesQuery,
    hosts: repositoryHostsQuery,
  };
  const facts = await runQueries(hostShell, queries);
  const start = unwrapQueryResultOrThrow(facts.start);
  const hosts = valueOrDefault(facts.hosts, []);
  const [active, fstab] = [valueOrDefault(facts.mounts, undefined), valueOrDefault(facts.fstab, undefined)];
  const mounts = active?.paths.filter((path) => fstab?.paths.includes(path)) ?? [];
  const bootShares = active?.paths.filter((path) => fstab?.bootShares.includes(path)) ?? [];
  const nofailShares = active?.paths.filter((path) => fstab?.nofailShares.includes(path)) ?? [];
  const workloads = listKnownWorkloads(await readWorkloads(hostShell, facts));
  const system = omitUndefined({
    booted: valueOrDefault(facts.booted, false) ? (true as const) : undefined,
    failedUnits: valueOrDefault(facts.failed, undefined),
    workloads: workloads.length === 0 ? undefined : workloads.map(serializeWorkload),
    start: listStartedByHand(workloads).length === 0 ? undefined : start,
    bootShares: bootShares.length === 0 ? undefined : bootShares,
    nofailShares: nofailShares.length === 0 ? undefined : nofailShares,
    resolvedName: findResolvedName(hosts, await runQueryList(hostShell, hosts.map(resolvesNameQuery))),
  });
  return {
    system: { ...system, mounts },
    addresses: valueOrDefault(facts.addresses, []),
    ports: valueOrDefault(facts.listeners, []).map(({ place }) => place),
    shareServers: [...(active?.servers ?? []), ...(fstab?.servers ?? [])],
  };
}

/** @param results - The result of `resolvesNameQuery` for each name. */
export function findResolvedName(names: readonly string[], results: readonly QueryResult<unknown>[]): string | undefined {
  return names.find((_, index) => results[index]?.known === true && results[index].value === true);
}

/** Returns the query that repeats the lookup of a baseline, to be added to a batch. Each round trip into a guest costs a second. */
export function getLookupQueries(resolvedName: string | undefined): { readonly resolves?: Query<boolean> } {
  return resolvedName === undefined ? {} : { resolves: resolvesNameQuery(resolvedName) };
}

export type LookupResult = { readonly resolves?: QueryResult<boolean> };

export interface SystemComparison {
  readonly addresses: readonly string[];
  readonly regressions: readonly string[];
}

/**
 * @param isFinal - True for the last comparison of the run.
 * @throws ShellError or UnreadableStateError if commands cannot be run in the machine.
 */
export async function compareSystemWithBaseline(
  hostShell: HostShell,
  baseline: SystemBaseline,
  isFinal: boolean,
  context: RunContext,
): Promise<SystemComparison> {
  const facts = (await runQueries(hostShell, { ...systemQueries, ...getLookupQueries(baseline.resolvedName) })) as QueryResults<
    typeof systemQueries
  > &
    LookupResult;
  const hasRestarted = unwrapQueryResultOrThrow(facts.start) !== baseline.start && baseline.start !== undefined;
  const workloads = await readWorkloads(hostShell, facts, (baseline.workloads ?? []).map(parseWorkload).filter(isRunning));
  (context.perRun.lastWorkloadReadings ??= new Map()).set(hostShell.host.name, workloads);
  return {
    addresses: valueOrDefault(facts.addresses, []),
    regressions: [
      ...listSystemRegressions(baseline, { booted: facts.booted, workloads, mounts: facts.mounts, hasRestarted }),
      ...(isFinal && hasRestarted ? listFailedStarts(baseline, workloads) : []),
      ...(isFinal ? listMissingNofailShares(baseline, facts.mounts) : []),
      ...(await judgeNameResolution(baseline.resolvedName, facts, isFinal, context)),
    ],
  };
}

/** Lists what is wrong with a machine's name resolution. If its lookup has failed, the local node tries the same name. */
export async function judgeNameResolution(
  name: string | undefined,
  { resolves }: LookupResult,
  isFinal: boolean,
  context: RunContext,
): Promise<readonly string[]> {
  if (name === undefined || resolves === undefined || valueOrDefault(resolves, false)) return [];
  const mayBeOutage =
    listVmidsAwaitingStart(context.state().temporaryChanges).length > 0 ||
    !valueOrDefault(await tryQuery(getLocalShell(context), resolvesNameQuery(name)), true);
  return listNameResolutionRegressions({ name, resolves, mayBeOutage }, isFinal);
}
