/** Follows the lead node's kernels in their records. Every observation of the cluster does this, including the daily refresh. */
import { buildNodeConnectionTarget } from '../../../../clients/core/command.ts';
import { getKernelBootId } from '../../../../clients/linux/host.ts';
import { getLeadNode } from '../../../../config/node-settings.ts';
import { continueKernelPolicy } from '../../../../engine/approval/kernel-policy.ts';
import type { Runtime } from '../../../../engine/context/runtime.ts';
import { listSoakedRecords, soakKernel, type LeadNodeBoot } from '../../../../gates/kernels/kernel-soak.ts';
import { hasKernelOrLater, judgeLeadNode, type LeadNodeFacts } from '../../../../gates/kernels/lead-node.ts';
import { isKernelAwaited } from '../../../../gates/node-health/watched-nodes.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { LeadNodeDecision } from '../../../../model/kernels/kernel-waits.ts';
import { listKernelRecords } from '../../../../model/kernels/update-trials.ts';
import { combineQueryResults, knownValue, unknownValue, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import { tryReadBootHistory } from './boot-history.ts';
import { migrateLeadNodeFile } from '../../../../upgrade/lead-node.ts';
import { buildNodeHealthBaseline } from '../nodes/node-selectors.ts';
import { readRecordedTrials, storeKernelRecords, withKernelRecords, withoutClearedFailures } from './update-trials.ts';

/**
 * Reads the cluster and judges the lead node. That needs the whole state, whose pending updates depend on the lead node in turn. So the
 * cluster is read with the decision that the records suggest, and once more if the observation leads to another.
 */
export async function readWithLeadNodeReview(
  read: (lead?: LeadNodeDecision) => Promise<ClusterState>,
  runtime: Pick<Runtime, 'ports' | 'config'>,
  previous: ClusterState | undefined,
): Promise<ClusterState> {
  const { config, ports } = runtime;
  const node = getLeadNode(config);
  if (node === undefined) return read();
  const policy = continueKernelPolicy(config, previous);
  if (policy.skipsLeadNode === true && policy.decided?.lead === undefined) return (await recordSoak(node, await read(), runtime)).cluster;
  const records = listKernelRecords(await readRecordedTrials(ports.store));
  const expected = judgeLeadNode({ node, config, records, observed: knownValue({ uptimeMs: 0, isAwaited: true, problems: [] }) }, policy);
  const { cluster, observed } = await recordSoak(node, await read(expected.decision), runtime);
  const { decision, trial } = judgeLeadNode(
    { node, config, records: listKernelRecords(withoutClearedFailures(cluster)), observed },
    policy,
  );
  const final = hasSameEffect(decision, expected.decision, cluster) ? cluster : await read(decision);
  return { ...final, kernelDecisions: { ...final.kernelDecisions, lead: decision }, leadNodeTrial: trial };
}

/** Whether a kernel has passed changes nothing for the nodes that have it already. */
function hasSameEffect(first: LeadNodeDecision, second: LeadNodeDecision, { nodes }: ClusterState): boolean {
  const installed = nodes.flatMap(({ host }) => (host.answered && host.facts.kernel.known ? [host.facts.kernel.value.installed] : []));
  const findReleased = ({ passedKernel }: LeadNodeDecision): string | undefined =>
    passedKernel !== undefined && installed.some((kernels) => !hasKernelOrLater(kernels, passedKernel)) ? passedKernel : undefined;
  return first.keptKernel === second.keptKernel && findReleased(first) === findReleased(second);
}

async function recordSoak(
  node: string,
  cluster: ClusterState,
  { config, ports }: Pick<Runtime, 'ports' | 'config'>,
): Promise<{ readonly cluster: ClusterState; readonly observed: LeadNodeFacts['observed'] }> {
  if (cluster.updateTrials?.known === false) return { cluster, observed: cluster.updateTrials };
  const boot = observeBoot(node, cluster);
  const before = await migrateLeadNodeFile(node, listKernelRecords(cluster), ports.store, valueOrDefault(boot, undefined)?.present);
  if (!boot.known) return { cluster: withKernelRecords(cluster, before), observed: boot };
  const { bootId, uptimeMs } = boot.value;
  // Reading a large journal takes seconds, so it is done only once after each reboot.
  const hasRebooted = (listSoakedRecords(before, node).at(-1)?.soak.bootId ?? bootId) !== bootId;
  const host = buildNodeConnectionTarget(getNodeOrThrow(cluster, node), cluster.ownNode);
  const history = hasRebooted ? valueOrDefault(await tryReadBootHistory({ shell: ports.shell, host }), []) : [];
  const { records, problems } = soakKernel(boot.value, history, withKernelRecords(cluster, before), config);
  const observed = knownValue({ uptimeMs, problems, isAwaited: isKernelAwaited(boot.value, cluster, config) });
  return { cluster: await storeKernelRecords(cluster, records, ports), observed };
}

function observeBoot(node: string, cluster: ClusterState): QueryResult<LeadNodeBoot> {
  const host = cluster.nodes.find(({ name }) => name === node)?.host;
  if (host === undefined) return unknownValue('it is not a member of the cluster');
  if (!host.answered) return unknownValue(`it does not answer: ${host.why}`);
  const { kernel, bootId, uptimeS, kernelErrors } = host.facts;
  const facts = combineQueryResults({ kernel, bootId, uptimeS, kernelErrors });
  if (!facts.known) return facts;
  return knownValue({
    node,
    kernel: facts.value.kernel.running,
    bootId: getKernelBootId(facts.value.bootId),
    uptimeMs: facts.value.uptimeS * 1000,
    present: buildNodeHealthBaseline(node, cluster),
  });
}
