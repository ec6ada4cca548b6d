/** Decides what is still wrong with the nodes that got worse on a kernel, for the inventory, the plan and the next kernel's record. */
import { getLeadNode } from '../../config/node-settings.ts';
import type { Config } from '../../config/schema.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { isKernelFault } from '../../model/kernels/kernel-faults.ts';
import type { NodeHealthVerdict, NodeProblem } from '../../model/cluster/node-health.ts';
import { listKernelRecords, type KernelRecord } from '../../model/kernels/update-trials.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { getAcceptanceId } from '../admission/acceptable-findings.ts';
import { findStoredFailure, getSuspectKernelKey } from '../kernels/failed-kernels.ts';
import { getRunningKernel, isKernelAwaited, isLatestRecord, keepOpenAreas, listWatchedNodes, type WatchedNode } from './watched-nodes.ts';

/** Lists the verdicts on the watched nodes, together with the recorded failures that their present state no longer shows. */
export function listNodeVerdicts(cluster: ClusterState, config: Config): readonly WatchedNode[] {
  const watched = listWatchedNodes(cluster, config);
  return listKernelRecords(cluster).flatMap((record) => {
    const present = watched.find((other) => other.record === record);
    const isLatest = isLatestRecord(record, listKernelRecords(cluster));
    const isAwaited = isKernelAwaited(record, cluster, config);
    const recorded = isLatest && (isAwaited || record.openAreas !== undefined) ? toRecordedProblem(record, config) : undefined;
    const verdict = countLeadNodeFaults(record.node, present?.verdict ?? { problems: [], warnings: [], accepted: [] }, config);
    const isShown = verdict.problems.some(({ area, isUnknown }) => area === recorded?.area && isUnknown !== true);
    // Until a silent node is back, nobody knows whether it has crashed or was shut down.
    const mayBeShutDown = record.failure?.silentAtMs !== undefined && verdict.problems.some(({ area }) => area === 'membership');
    if (recorded === undefined || isShown || mayBeShutDown) return present === undefined ? [] : { record, verdict };
    const all = { ...verdict, problems: [recorded, ...verdict.problems] };
    return { record, verdict: isAwaited ? all : keepOpenAreas(all, record) };
  });
}

/** A kernel that never passed its node's turn was reported by that run, and one that was rolled back is `planned` again. */
function toRecordedProblem(record: KernelRecord, config: Config): NodeProblem | undefined {
  const failure = findStoredFailure(record, config);
  if (record.stage !== 'verified' || failure === undefined || failure.cause === 'unhealthy') return undefined;
  return { area: failure.cause === 'errors' ? 'kernel-log' : 'boot', headline: failure.detail };
}

/** `kernel_errors: warn` lets a run continue, but a later fault still fails the lead node's trial. */
export function countLeadNodeFaults(node: string, verdict: NodeHealthVerdict, config: Config): NodeHealthVerdict {
  if (config.kernel_errors !== 'warn' || getLeadNode(config) !== node) return verdict;
  const faults = verdict.warnings.filter(({ kernelErrors = [] }) => kernelErrors.some(isKernelFault));
  return { ...verdict, problems: [...verdict.problems, ...faults], warnings: verdict.warnings.filter((one) => !faults.includes(one)) };
}

export function isKernelAccepted(record: KernelRecord, acceptedIds: readonly string[] = []): boolean {
  const id = getAcceptanceId({ subject: record.node, severity: 'blocker', key: getSuspectKernelKey(record) });
  return id !== undefined && acceptedIds.includes(id);
}

/** Lists what the verdicts hold against a kernel on its node. What could not be read is no evidence. */
export function listKnownProblems({ node, kernel }: KernelRecord, verdicts: readonly WatchedNode[]): readonly NodeProblem[] {
  const own = verdicts.filter(({ record }) => record.node === node && record.kernel === kernel);
  return own.flatMap(({ verdict }) => verdict.problems.filter(({ isUnknown }) => isUnknown !== true));
}

function listDamagedAreas(record: KernelRecord, verdicts: readonly WatchedNode[]): readonly string[] {
  return isKernelAccepted(record, record.acceptedIds) ? [] : listKnownProblems(record, verdicts).map(({ area }) => area);
}

/** Lists the areas that a later kernel has to repair on the record's node. A kernel that was rolled back or never booted passes its own on. */
export function listOpenAreas(record: KernelRecord, verdicts: readonly WatchedNode[]): readonly string[] {
  const { stage, baseline, failure, openAreas = [] } = record;
  if (baseline === undefined) return [];
  const failed = failure?.cause === 'errors' ? ['kernel-log'] : failure?.cause === 'went-down' ? ['boot'] : [];
  return [...new Set([...listDamagedAreas(record, verdicts), ...(stage === 'verified' ? [] : [...openAreas, ...failed])])];
}

/** Lists the nodes that still run a kernel on which they got worse. The run that has patched them pauses for that instead. */
export function listWorsenedNodes(cluster: ClusterState, config: Config): readonly string[] {
  const lock = valueOrDefault(cluster.lock, 'free');
  return listNodeVerdicts(cluster, config)
    .filter((one) => listDamagedAreas(one.record, [one]).length > 0 && (lock === 'free' || lock.run !== one.record.run))
    .filter(({ record }) => cluster.nodes.some((node) => node.name === record.node && getRunningKernel(node) === record.kernel))
    .map(({ record }) => record.node);
}
