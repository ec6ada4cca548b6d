/** Decides which nodes stay watched after their turn, and asks the verdict about them from the cluster state. */
import { isNodeExcluded } from '../../config/node-settings.ts';
import type { Config } from '../../config/schema.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { listNewKernelErrors } from '../../model/kernels/kernel-messages.ts';
import type { NodeHealthVerdict, NodeObservation } from '../../model/cluster/node-health.ts';
import type { NodeFacts } from '../../model/cluster/node.ts';
import { listKernelRecords, type KernelRecord } from '../../model/kernels/update-trials.ts';
import { compareVersions } from '../../model/packages/version.ts';
import type { NodeHealthBaseline } from '../../model/plan/step.ts';
import { knownValue, mapQueryResult, unknownValue, valueOrDefault } from '../../model/query-result.ts';
import { judgeNodeHealth } from './node-health.ts';
import type { UnchangedNode } from './comparison.ts';
import { omitEverydayFaults, omitWarningsOutsideKernelLog } from '../kernels/proven-kernels.ts';

/** A node that runs a recorded kernel, which other nodes do not run yet, or which has open areas. */
export interface WatchedNode {
  readonly record: KernelRecord;
  readonly verdict: NodeHealthVerdict;
}

type NodeKernel = Pick<KernelRecord, 'node' | 'kernel'>;

/** A node has its services, storages and Ceph daemons back within this time after a boot. */
const startUpS = 300;
export const emptyBaseline: NodeHealthBaseline = { bootId: '', failedUnits: [], activeServices: [], storages: [] };

/** @param run - The current run, if there is one. */
export function listWatchedNodes(cluster: ClusterState, config: Config, run?: string): readonly WatchedNode[] {
  return listKernelsUnderWatch(cluster, config, run).map(({ record, node }) => {
    const found = doubtWhileBooting(judgeNodeByRecord(node, record, cluster, config, run), node);
    if (!isKernelAwaited(record, cluster, config)) return { record, verdict: keepOpenAreas(found, record) };
    const sameKernel = cluster.nodes.filter((other) => getRunningKernel(other) === record.kernel);
    const verdict = omitEverydayFaults(found, record, sameKernel);
    return { record, verdict: hasReachedAllNodes(record, cluster, config) ? omitWarningsOutsideKernelLog(verdict) : verdict };
  });
}

/** A node that is off counts by its record, so that its outage does not raise suspicions about the others. */
function hasReachedAllNodes(record: KernelRecord, cluster: ClusterState, config: Config): boolean {
  const verified = listKernelRecords(cluster).filter(({ kernel, stage }) => kernel === record.kernel && stage === 'verified');
  const nodes = cluster.nodes.filter(({ name, host }) => host.answered || !verified.some(({ node }) => node === name));
  return !isKernelAwaited(record, { nodes }, config);
}

export function keepOpenAreas({ problems }: NodeHealthVerdict, { openAreas = [] }: KernelRecord): NodeHealthVerdict {
  return { problems: problems.filter(({ area }) => openAreas.includes(area)), warnings: [], accepted: [] };
}

export function judgeNodeByRecord(
  node: NodeFacts,
  record: Pick<KernelRecord, 'kernel' | 'baseline' | 'acceptedIds' | 'faults'> & Partial<Pick<KernelRecord, 'run'>>,
  cluster: ClusterState,
  config: Config,
  run?: string,
): NodeHealthVerdict {
  const observed = observeNodeInCluster(node, cluster);
  const host = mapQueryResult(observed.host, (facts) => ({
    ...facts,
    kernelErrors: mapQueryResult(facts.kernelErrors, (logged) => [...(record.faults ?? []), ...logged]),
  }));
  // The other nodes have never run the kernels that brought these faults, so they would be new to them.
  const earlier = listKernelRecords(cluster).filter((other) => other.node === node.name && other.kernel !== record.kernel);
  const earlierFaults = earlier.flatMap(({ faults = [] }) => faults);
  const verdict = judgeNodeHealth({
    node: node.name,
    moment: run !== undefined && record.run === run ? 'same-run' : 'later-run',
    baseline: withoutKernelErrors(record.baseline ?? emptyBaseline, earlierFaults),
    observed: { ...observed, host },
    config,
    mayHaveRebooted: true,
    unchangedNodes: cluster.nodes.filter((other) => other.online && runsOlderKernel(other, record.kernel)).map(toUnchangedNode),
    isOtherNodeOffline: cluster.nodes.some(({ name, online }) => !online && name !== node.name),
    acceptedIds: record.acceptedIds,
  });
  return record.baseline === undefined ? keepOnlyBoots(verdict) : verdict;
}

export function withoutKernelErrors(baseline: NodeHealthBaseline, errors: readonly string[]): NodeHealthBaseline {
  return errors.length === 0 ? baseline : { ...baseline, kernelErrors: listNewKernelErrors(errors, baseline.kernelErrors ?? []) };
}

export function isLatestRecord({ node, kernel }: NodeKernel, records: readonly KernelRecord[]): boolean {
  return !records.some((other) => other.node === node && compareVersions(other.kernel, kernel) > 0);
}

/** Only a node that runs the recorded kernel can be judged on it. If it has gone back to an older one, that is a failure in itself. */
export function listKernelsUnderWatch(
  cluster: Pick<ClusterState, 'nodes' | 'updateTrials' | 'lock'>,
  config: Config,
  run?: string,
): readonly { readonly record: KernelRecord; readonly node: NodeFacts }[] {
  const lock = valueOrDefault(cluster.lock, 'free');
  return listKernelRecords(cluster).flatMap((record) => {
    const node = cluster.nodes.find(({ name }) => name === record.node);
    if (node === undefined) return [];
    const isVerified = record.stage === 'verified';
    const isInTurn = !isVerified && (record.run === run || (lock !== 'free' && lock.run === record.run));
    const running = getRunningKernel(node);
    const mayRunIt = running === undefined ? isVerified && isLatestRecord(record, listKernelRecords(cluster)) : running === record.kernel;
    const isOpen = record.openAreas !== undefined || isKernelAwaited(record, cluster, config);
    return mayRunIt && isOpen && !isInTurn ? [{ record, node }] : [];
  });
}

/** Returns whether another node may still get the recorded kernel. */
export function isKernelAwaited({ node, kernel }: NodeKernel, { nodes }: Pick<ClusterState, 'nodes'>, config: Config): boolean {
  return nodes.some(
    (other) =>
      other.name !== node &&
      !isNodeExcluded(config, other.name) &&
      (getRunningKernel(other) === undefined || runsOlderKernel(other, kernel)),
  );
}

export function observeNodeInCluster({ name, host, online }: NodeFacts, cluster: ClusterState): NodeObservation {
  return {
    host: host.answered ? knownValue(host.facts) : unknownValue(host.why),
    membership: cluster.membership.kind === 'lone' ? 'standalone' : online ? 'member' : 'offline',
    storages: cluster.storages,
    ceph: cluster.ceph,
    boots: cluster.bootFindings?.[name],
  };
}

export function toUnchangedNode({ name, host }: NodeFacts): UnchangedNode {
  if (!host.answered) return { name };
  return {
    name,
    corosyncLinks: valueOrDefault(host.facts.corosyncLinks, undefined),
    kernelErrors: valueOrDefault(host.facts.kernelErrors, []),
  };
}

export function getRunningKernel({ host }: NodeFacts): string | undefined {
  return host.answered && host.facts.kernel.known ? host.facts.kernel.value.running : undefined;
}

function runsOlderKernel(node: NodeFacts, kernel: string): boolean {
  const running = getRunningKernel(node);
  return running !== undefined && compareVersions(running, kernel) < 0;
}

/** Without a baseline, only what needs none can be judged. */
function keepOnlyBoots({ problems, warnings }: NodeHealthVerdict): NodeHealthVerdict {
  return {
    problems: problems.filter(({ area }) => area === 'boot' || area === 'membership'),
    warnings: warnings.filter(({ area }) => area === 'boot'),
    accepted: [],
  };
}

/** While a node starts or shuts down, what it lacks is no evidence against its kernel, and no proof of health either. */
export function doubtWhileBooting(verdict: NodeHealthVerdict, { name, host }: NodeFacts): NodeHealthVerdict {
  if (!host.answered) return verdict;
  const { uptimeS, isShuttingDown } = host.facts;
  const isRebooting = valueOrDefault(uptimeS, Infinity) < startUpS || (isShuttingDown?.known === true && isShuttingDown.value);
  if (!isRebooting) return verdict;
  const problems = verdict.problems.map((problem) =>
    problem.area === 'boot' || problem.area === 'kernel-log'
      ? problem
      : { ...problem, headline: `${problem.headline} (${name} may still be rebooting)`, isUnknown: true as const },
  );
  return { ...verdict, problems };
}
