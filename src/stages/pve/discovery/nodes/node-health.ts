/** Reads what the verdict on a patched node needs. That is much less than the whole cluster state. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { runQueries } from '../../../../clients/core/query.ts';
import { bootIdQuery, clockSynchronisedQuery } from '../../../../clients/linux/host.ts';
import { runningKernelQuery } from '../../../../clients/linux/kernel/kernel.ts';
import { activeInterfaceNamesQuery, configuredInterfaceNamesQuery, corosyncLinksQuery } from '../../../../clients/linux/network.ts';
import { failedUnitsQuery } from '../../../../clients/linux/systemd/systemd.ts';
import { pveServiceStatesQuery } from '../../clients/essential-services.ts';
import { getClusterResourcesWithApiFallback } from '../../../../clients/proxmox/cluster/resource-files.ts';
import { storageStatesQuery } from '../../../../clients/proxmox/storage-status.ts';
import type { Config } from '../../../../config/schema.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { isTransientError } from '../../../../engine/errors/transient-errors.ts';
import { findReturnToOlderKernel } from '../../../../gates/kernels/failed-kernels.ts';
import { listCheckedVolumes } from '../../../../gates/node-health/redundant-volumes.ts';
import { listKernelsUnderWatch } from '../../../../gates/node-health/watched-nodes.ts';
import type { BootFindings } from '../../../../model/kernels/boot-history.ts';
import type { ClusterState, StorageFacts } from '../../../../model/cluster/cluster-state.ts';
import type { NodeObservation, NodeReadings } from '../../../../model/cluster/node-health.ts';
import type { KernelRecord } from '../../../../model/kernels/update-trials.ts';
import type { NodeHealthBaseline } from '../../../../model/plan/step.ts';
import { knownValue, mapQueryResult, unknownValue, type QueryResult } from '../../../../model/query-result.ts';
import type { StorageState } from '../../../../model/health/health.ts';
import { kernelErrorsQuery, kernelWarningsQuery } from '../../clients/boot/kernel-log.ts';
import { readCephFacts } from '../../clients/ceph/facts.ts';
import { readRedundantStorages, redundancySystemsQuery } from '../../clients/redundancy/facts.ts';
import { zpoolNamesQuery, zpoolStatusQuery } from '../../../../clients/linux/zpool.ts';
import { readBootFindings } from '../kernels/boot-history.ts';
import { readResourceFiles } from '../guests/changed-guests.ts';
import { tryQueries } from '../try-read.ts';
import { restartingUnitsQuery } from '../../clients/restarting-units.ts';
import { resolveKernelLog } from '../kernels/kernel-log.ts';

export const nodeHealthQueries = {
  services: pveServiceStatesQuery,
  failedUnits: failedUnitsQuery,
  restartingUnits: restartingUnitsQuery,
  zfs: zpoolStatusQuery,
  zfsPools: zpoolNamesQuery,
  links: activeInterfaceNamesQuery,
  configuredLinks: configuredInterfaceNamesQuery,
  corosyncLinks: corosyncLinksQuery,
  clockSynchronised: clockSynchronisedQuery,
  kernelErrors: kernelErrorsQuery,
  kernelWarnings: kernelWarningsQuery,
};

export interface ObservedNode {
  readonly node: string;
  readonly baseline: NodeHealthBaseline;
  /** The record of the new kernel that the node has booted in this run. */
  readonly record?: KernelRecord | undefined;
}

/** Observes several nodes at once. What cannot be read is returned as unknown. */
export async function observeNodes<T extends ObservedNode>(
  nodes: readonly T[],
  context: RunContext,
): Promise<readonly (T & { readonly observed: NodeObservation } & Pick<ClusterView, 'lacksQuorum'>)[]> {
  if (nodes.length === 0) return [];
  const local = getLocalShell(context);
  const hasCeph = nodes.some(({ baseline: { cephDaemons = [] } }) => cephDaemons.length > 0);
  const view = Promise.all([readClusterView(context), hasCeph ? readCephFacts(local) : undefined]);
  const isStandalone = context.getClusterState().membership.kind === 'lone';
  return Promise.all(
    nodes.map(async (one) => {
      const [own, [{ storages, offline, lacksQuorum }, ceph]] = await Promise.all([observeHost(one, context), view]);
      const membership = isStandalone ? 'standalone' : offline.includes(one.node) ? 'offline' : 'member';
      return { ...one, lacksQuorum, observed: { ...own, membership, storages, ceph } as const };
    }),
  );
}

/** For each node that could be asked, the state of its storages. */
export type StorageStatesByNode = ReadonlyMap<string, ReadonlyMap<string, StorageState>>;

/** Asks nodes for their storages, because the cluster goes on showing a lost one as available for over a minute. It costs each a second. */
export async function readStorageStates(nodes: readonly string[], context: RunContext): Promise<StorageStatesByNode> {
  const entries = await Promise.all(
    nodes.map(async (node) => {
      const { states } = await tryQueries(getHostShell(context, node), { states: storageStatesQuery });
      return states.known ? [[node, states.value] as const] : [];
    }),
  );
  return new Map(entries.flat());
}

/** Marks the storages that their node has reported as lost. For a node that could not be asked, the cluster's status stands. */
export function withStorageStates(rows: NodeObservation['storages'], states: StorageStatesByNode): NodeObservation['storages'] {
  // A storage whose plugin fails to load is missing from its node's list.
  const isLost = ({ node, storage }: StorageFacts) => states.has(node) && (states.get(node)?.get(storage) ?? 'inactive') === 'inactive';
  return mapQueryResult(rows, (all) => all.map((row) => (isLost(row) ? { ...row, available: false } : row)));
}

interface ClusterView extends Pick<NodeObservation, 'storages'> {
  readonly offline: readonly string[];
  /** If true, the local node may be the one that is cut off, so a node that looks offline may be running. */
  readonly lacksQuorum: boolean;
}

async function readClusterView(context: RunContext): Promise<ClusterView> {
  const files = await readResourceFiles(context, {});
  const resources = await getClusterResourcesWithApiFallback(getLocalShell(context), files).catch(toUnknown);
  const cluster = files.members.known && files.members.value.kind === 'cluster' ? files.members.value : undefined;
  return {
    storages: mapQueryResult(resources, ({ storages }) => storages),
    offline: (cluster?.nodes ?? []).flatMap(({ name, online }) => (online ? [] : [name])),
    lacksQuorum: cluster?.quorate === false,
  };
}

async function observeHost(
  { node, baseline, record }: ObservedNode,
  context: RunContext,
): Promise<Pick<NodeObservation, 'host' | 'boots' | 'fallback'>> {
  const shell = getHostShell(context, node);
  try {
    const [{ bootId, running, ...readings }, redundancy] = await Promise.all([
      runQueries(shell, { ...nodeHealthQueries, bootId: bootIdQuery, running: runningKernelQuery }),
      readRedundancy(shell, baseline, context.runtime.config),
    ]);
    const shells = context.getClusterState().nodes.flatMap(({ name, host }) => (host.answered ? [getHostShell(context, name)] : []));
    // Until the node's turn has ended, its record has the boot id from before its reboot.
    const boots = record?.stage === 'verified' ? await readBoots(record, bootId, shells) : undefined;
    const fallback = record && mapQueryResult(running, () => findReturnToOlderKernel(record, { running, bootId }));
    return { host: knownValue({ ...readings, ...redundancy, kernelErrors: await resolveKernelLog(shell, readings) }), boots, fallback };
  } catch (error) {
    return { host: toUnknown(error) };
  }
}

function toUnknown(error: unknown): ReturnType<typeof unknownValue> {
  if (!isTransientError(error)) throw error;
  return unknownValue(error.message);
}

/**
 * Reads DRBD, multipath and GlusterFS. No command is sent to a node that had no such volumes.
 *
 * @throws ShellError if the node does not respond.
 */
export async function readRedundancy(
  shell: HostShell,
  baseline: NodeHealthBaseline,
  config: Config,
): Promise<Pick<NodeReadings, 'redundancy'>> {
  const volumes = listCheckedVolumes({ baseline, config });
  if (volumes.length === 0) return {};
  const { detected } = await runQueries(shell, { detected: redundancySystemsQuery });
  if (!detected.known) return { redundancy: detected };
  const systems = detected.value.filter((system) => volumes.some((volume) => volume.system === system));
  return { redundancy: knownValue(await readRedundantStorages(shell, systems)) };
}

function readBoots(record: KernelRecord, bootId: QueryResult<string>, shells: readonly HostShell[]): Promise<BootFindings | undefined> {
  return bootId.known ? readBootFindings(record, bootId.value, shells) : Promise.resolve(undefined);
}

/**
 * Adds the crashes of the watched nodes to a cluster state.
 *
 * @param shells - The nodes that answer.
 */
export async function addBootFindings(cluster: ClusterState, config: Config, shells: readonly HostShell[]): Promise<ClusterState> {
  const entries = await Promise.all(
    listKernelsUnderWatch(cluster, config).map(async ({ record, node: { name, host } }) => {
      const boots = host.answered ? await readBoots(record, host.facts.bootId, shells) : undefined;
      return boots === undefined || (boots.unexplained.length === 0 && (boots.unknown ?? boots.wasShutDown) === undefined)
        ? []
        : [[name, boots] as const];
    }),
  );
  return entries.flat().length === 0 ? cluster : { ...cluster, bootFindings: Object.fromEntries(entries.flat()) };
}
