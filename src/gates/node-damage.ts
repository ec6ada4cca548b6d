/** Decides whether anything speaks against a node whose rollback is called off. What cannot be read counts as damage. */
import type { Config } from '../config/schema.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { NodeFacts } from '../model/cluster/node.ts';
import { noUpdateTrials } from '../model/cluster/update-trials.ts';
import { knownValue } from '../model/query-result.ts';
import { assessRepair } from './repair.ts';
import { judgeNodeByRecord } from './watched-nodes.ts';

export function mayBeDamaged(cluster: ClusterState, name: string, config: Config): boolean {
  const node = cluster.nodes.find((other) => other.name === name);
  return node === undefined || lacksAnything(node, cluster) || hasFailedTrial(node, cluster, config);
}

/** This needs no baseline, which only a kernel from a run has. */
function lacksAnything({ name, host }: NodeFacts, cluster: ClusterState): boolean {
  const { storages } = cluster;
  if (!host.answered || !host.facts.services.known || !storages.known) return true;
  const { isOutsideCluster, lostCephDaemons, degradedPools } = assessRepair(cluster, name);
  return (
    isOutsideCluster ||
    lostCephDaemons.length + degradedPools.length > 0 ||
    Object.values(host.facts.services.value).includes('failed') ||
    storages.value.some(({ node, available }) => node === name && !available)
  );
}

/** The failure of the node's kernel on another node counts too, and so does a warning, such as a single crash. */
function hasFailedTrial(node: NodeFacts, cluster: ClusterState, config: Config): boolean {
  const { name, host } = node;
  const { updateTrials = knownValue(noUpdateTrials) } = cluster;
  if (!host.answered || !host.facts.kernel.known || !updateTrials.known) return true;
  const { running } = host.facts.kernel.value;
  const records = updateTrials.value.kernels.filter(({ kernel }) => kernel === running);
  const verdicts = records.filter((record) => record.node === name).map((record) => judgeNodeByRecord(node, record, cluster, config));
  return (
    records.some(({ failure }) => failure !== undefined) ||
    verdicts.some(({ problems, warnings }) => problems.length + warnings.length > 0) ||
    updateTrials.value.canaries.some((canary) => canary.node === name && canary.failure !== undefined)
  );
}
