/** Asks the nodes whether the storages, network shares and quorum device that depend on a machine are working. */
import { errorToUnknownQueryResult, runQuery, runQueryList, tryQuery } from '../../clients/core/query.ts';
import { clusterMembersQuery } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { quorumQuery, type QuorumStatus } from '../../clients/proxmox/cluster/quorum.ts';
import { isShareUsableQuery, storageStatesQuery } from '../../clients/proxmox/storage-status.ts';
import {
  listSharesProvidedByMachine,
  listStoragesProvidedByMachine,
  providesQuorumVote,
  type MachineIdentity,
} from '../../gates/disruption/dependencies.ts';
import {
  listServedResourceRegressions,
  type NodeUseObservation,
  type ServedResourceRegression,
} from '../../gates/machine-health/health-baseline.ts';
import { listGuestShares } from '../../model/storage/mounts.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { knownValue, mapQueryResult, valueOrDefault } from '../../model/query-result.ts';
import type { NodeResourceUse, ServedResources } from '../../model/health/health.ts';
import { getHostShell, getLocalShell, type RunContext } from '../context/run-context.ts';
import { UnreadableStateError } from '../errors/transient-errors.ts';

/**
 * Reads which of the storages, shares and votes that the machine serves or routes work on each node. Nothing is queried if there are none.
 *
 * @throws UnreadableStateError if no node can report its storages.
 */
export async function readServedResources(machine: MachineIdentity, context: RunContext): Promise<ServedResources> {
  const cluster = context.getClusterState();
  // A quorum device outside the cluster's guests is verified by the steps of its own turn.
  const providesVote = machine.vmid !== undefined && providesQuorumVote(machine, cluster);
  const candidates = {
    storages: valueOrDefault(cluster.storages, []).flatMap(({ storage, node }) =>
      listStoragesProvidedByMachine(machine, cluster, node).includes(storage) ? [{ name: storage, node }] : [],
    ),
    shares: listSharesProvidedByMachine(machine, cluster).map(({ mountPoint, node }): NodeResourceUse => ({ name: mountPoint, node })),
    qdeviceNodes: providesVote ? cluster.nodes.map(({ name }) => name) : [],
  };
  const observed = await observeNodes(candidates, context);
  const reports = candidates.storages.flatMap(({ node }) => observed.get(node)?.storages ?? []);
  const [first] = reports;
  if (first?.known === false && reports.every(({ known }) => !known)) throw new UnreadableStateError(first.why);
  const storages = candidates.storages.filter(({ name, node }) => {
    const states = observed.get(node)?.storages;
    return states?.known === true && states.value.get(name) === 'active';
  });
  const shares = filterUsableShares(candidates.shares, observed);
  const qdeviceNodes = candidates.qdeviceNodes.filter((node) => {
    const vote = observed.get(node)?.hasQdeviceVote;
    return vote?.known === true && vote.value;
  });
  return {
    ...(storages.length === 0 ? {} : { storages }),
    ...(shares.length === 0 ? {} : { shares }),
    ...(qdeviceNodes.length === 0 ? {} : { qdeviceNodes }),
  };
}

/** Reads which of the shares that the guest uses through its node work there. Nothing is queried if it uses none. */
export async function readUsedShares(guest: GuestFacts, context: RunContext): Promise<readonly NodeResourceUse[]> {
  const mountPoints = new Set(listGuestShares(guest, context.getClusterState()).map(({ mountPoint }) => mountPoint));
  const shares = [...mountPoints].map((name) => ({ name, node: guest.node }));
  return filterUsableShares(shares, await observeNodes({ shares }, context));
}

function filterUsableShares(
  shares: readonly NodeResourceUse[],
  observed: ReadonlyMap<string, NodeUseObservation>,
): readonly NodeResourceUse[] {
  return shares.filter(({ name, node }) => {
    const usable = observed.get(node)?.usableShares;
    return usable?.known === true && usable.value.includes(name);
  });
}

function hasQdeviceVote({ members }: QuorumStatus): boolean {
  return members.some(({ local, qdevice = '' }) => local && qdevice.startsWith('A,V,'));
}

export async function findServedResourceRegressions(
  baseline: ServedResources,
  context: RunContext,
): Promise<readonly ServedResourceRegression[]> {
  return listServedResourceRegressions(baseline, await observeNodes(baseline, context));
}

async function observeNodes(
  { storages = [], shares = [], qdeviceNodes = [] }: ServedResources,
  context: RunContext,
): Promise<ReadonlyMap<string, NodeUseObservation>> {
  const nodes = [...new Set([...[...storages, ...shares].map(({ node }) => node), ...qdeviceNodes])];
  if (nodes.length === 0) return new Map();
  const members = await runQuery(getLocalShell(context), clusterMembersQuery);
  const isOnline = (node: string) => members.kind === 'lone' || members.nodes.some(({ name, online }) => name === node && online);
  const observe = async (node: string): Promise<readonly [string, NodeUseObservation]> => {
    const hostShell = getHostShell(context, node);
    const paths = shares.filter((share) => share.node === node).map(({ name }) => name);
    const [states, usableShares, quorum] = await Promise.all([
      storages.some((storage) => storage.node === node) ? tryQuery(hostShell, storageStatesQuery) : knownValue(new Map()),
      runQueryList(hostShell, paths.map(isShareUsableQuery)).then(
        (results) => knownValue(paths.filter((_, index) => results[index]?.known === true && results[index].value)),
        errorToUnknownQueryResult,
      ),
      qdeviceNodes.includes(node) ? tryQuery(hostShell, quorumQuery) : undefined,
    ]);
    return [
      node,
      { storages: states, usableShares, ...omitUndefined({ hasQdeviceVote: quorum && mapQueryResult(quorum, hasQdeviceVote) }) },
    ];
  };
  return new Map(await Promise.all(nodes.filter(isOnline).map(observe)));
}
