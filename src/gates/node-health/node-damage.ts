/** Decides whether anything speaks against a node whose rollback is called off. What cannot be read counts as damage. */
import type { Config } from '../../config/schema.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { noUpdateTrials } from '../../model/kernels/update-trials.ts';
import { knownValue, valueOrDefault } from '../../model/query-result.ts';
import { assessRepair } from '../rollback/node-rollback.ts';
import { judgeNodeByRecord } from './watched-nodes.ts';
import type { NodeHealthBaseline } from '../../model/plan/step.ts';

/** The failure of the node's kernel on another node counts too, and so does a single crash. */
export function mayBeDamaged(cluster: ClusterState, name: string, config: Config): boolean {
  const node = cluster.nodes.find((other) => other.name === name);
  const { updateTrials = knownValue(noUpdateTrials) } = cluster;
  if (node?.host.answered !== true || !node.host.facts.kernel.known || !updateTrials.known) return true;
  const kernel = node.host.facts.kernel.value.running;
  const records = updateTrials.value.kernels.filter((record) => record.kernel === kernel);
  // Only a kernel from a run has a baseline, so the node is also compared with one in which all that its guests need works.
  const storages = valueOrDefault(cluster.storages, []).filter(
    (row) => row.node === name && row.content.some((kind) => kind === 'images' || kind === 'rootdir'),
  );
  const baseline: NodeHealthBaseline = {
    bootId: '',
    failedUnits: [],
    activeServices: Object.keys(valueOrDefault(node.host.facts.services, {})),
    storages: storages.map(({ storage }) => storage),
    cephDaemons: assessRepair(cluster, name).lostCephDaemons,
  };
  const verdicts = [{ kernel, baseline }, ...records.filter((record) => record.node === name)].map((one) =>
    judgeNodeByRecord(node, one, cluster, config),
  );
  return (
    records.some(({ failure }) => failure !== undefined) ||
    verdicts.some(({ problems, warnings }) => problems.length > 0 || warnings.some(({ area }) => area === 'boot')) ||
    updateTrials.value.canaries.some((canary) => canary.node === name && canary.failure !== undefined)
  );
}
