/** Adds to each node's facts the security fixes that it has installed but does not use yet. */
import { buildNodeConnectionTarget } from '../../../../clients/core/command.ts';
import { readUnusedSecurityFixes } from '../../../../engine/cves/unused-fixes.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { HostFacts, NodeFacts } from '../../../../model/cluster/node.ts';
import { emptyPackageSet } from '../../../../model/packages/package-set.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import type { Ports } from '../../../../ports/ports.ts';

export async function readUnusedNodeFixes(cluster: ClusterState, { shell, store }: Pick<Ports, 'shell' | 'store'>): Promise<ClusterState> {
  const read = async (node: NodeFacts): Promise<NodeFacts> => {
    if (!node.host.answered) return node;
    const hostShell = { shell, host: buildNodeConnectionTarget(node, cluster.ownNode) };
    const pending = valueOrDefault(node.host.facts.pending, emptyPackageSet).changes;
    return withUnusedFixes(node, await readUnusedSecurityFixes(hostShell, store, { pending }));
  };
  return { ...cluster, nodes: await Promise.all(cluster.nodes.map(read)) };
}

/** A run reads the cluster state often, so it keeps its first answer for as long as the node has not rebooted. */
export function keepUnusedNodeFixes(cluster: ClusterState, previous: ClusterState): ClusterState {
  const keep = (node: NodeFacts): NodeFacts => {
    const before = previous.nodes.find(({ name }) => name === node.name)?.host;
    if (!node.host.answered || before?.answered !== true) return node;
    const [now, earlier] = [node.host.facts.bootId, before.facts.bootId];
    return now.known && earlier.known && now.value !== earlier.value ? node : withUnusedFixes(node, before.facts.unusedFixes);
  };
  return { ...cluster, nodes: cluster.nodes.map(keep) };
}

function withUnusedFixes(node: NodeFacts, unusedFixes: HostFacts['unusedFixes']): NodeFacts {
  if (!node.host.answered || unusedFixes === undefined || (unusedFixes.known && unusedFixes.value.length === 0)) return node;
  return { ...node, host: { ...node.host, facts: { ...node.host.facts, unusedFixes } } };
}
