/** Collects the facts of all nodes for the release check. */
import { buildNodeConnectionTarget } from '../../../clients/core/command.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { isAwaitingReleaseReboot } from '../../../model/cluster/pve-release.ts';
import { unknownValue, type QueryResult } from '../../../model/query-result.ts';
import type { Shell } from '../../../ports/shell.ts';
import { inspectNodeRelease, type NodeReleaseFacts } from './inspect-node.ts';

/** Inspects the nodes in parallel, and maps each name to the node's facts or to the reason why they are unknown. */
export async function inspectClusterRelease(
  shell: Shell,
  { nodes, ownNode }: ClusterState,
  drainedNode: string | undefined,
): Promise<ReadonlyMap<string, QueryResult<NodeReleaseFacts>>> {
  const entries = nodes.map(async (node) => {
    if (!node.host.answered) return [node.name, unknownValue(node.host.why)] as const;
    const target = { shell, host: buildNodeConnectionTarget(node, ownNode) };
    const status = { isDrained: node.name === drainedNode, isAwaitingReboot: isAwaitingReleaseReboot(node) };
    return [node.name, await inspectNodeRelease(target, node.host.facts, status)] as const;
  });
  return new Map(await Promise.all(entries));
}
