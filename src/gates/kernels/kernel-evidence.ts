/**
 * Decides what an observation of the cluster adds to the kernel records. A reboot or a vacuumed journal destroys evidence, so whatever
 * cannot be repaired is recorded when it is first seen.
 */
import { isNodeExcluded } from '../../config/node-settings.ts';
import type { Config } from '../../config/schema.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { listKernelRecords, type KernelRecord } from '../../model/kernels/update-trials.ts';
import { isKernelRejected, type Rejection } from '../../model/rejected-versions/rejection.ts';
import { compareVersions } from '../../model/packages/version.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import { findReturnToOlderKernel, getCurrentBoot } from './failed-kernels.ts';
import { isKernelAwaited, listWatchedNodes } from '../node-health/watched-nodes.ts';
import { advanceKernelRecord, isLasting, toKernelFailure, type KernelEvent } from './kernel-record.ts';
import { hasRunLongEnough, isBootClean } from './proven-kernels.ts';

/**
 * Returns the records in their order. A record that gains nothing is returned as it is.
 *
 * @param isInRun - Set if the observer is the run that holds the cluster lock. It records and reports the trouble of its own nodes itself.
 */
export function addKernelEvidence(cluster: ClusterState, config: Config, isInRun: boolean): readonly KernelRecord[] {
  const lock = valueOrDefault(cluster.lock, 'free');
  const holder = lock === 'free' ? undefined : lock;
  const watched = listWatchedNodes(cluster, config);
  const rejections: QueryResult<readonly Rejection[]> = cluster.rejections ?? knownValue([]);
  // Only the journals of the other nodes show that an outage was a power cut.
  const areCrashesCertain = cluster.nodes.every(({ name, host }) => host.answered || isNodeExcluded(config, name));
  const listEvents = (record: KernelRecord): readonly KernelEvent[] => {
    const host = cluster.nodes.find(({ name }) => name === record.node)?.host;
    if (host?.answered !== true || !host.facts.kernel.known) return [];
    const { bootId } = host.facts;
    const isOfUnfinishedRun = holder?.run === record.run;
    const { running, expected } = host.facts.kernel.value;
    const isLeaving = [running, expected].some((kernel) => compareVersions(kernel, record.kernel) < 0);
    if ((isOfUnfinishedRun && record.stage !== 'verified') || (isLeaving && !rejections.known)) return [];
    const forAllMachines = valueOrDefault(rejections, []).filter(({ machine }) => machine === undefined);
    if (isLeaving && isKernelRejected(forAllMachines, record.node, record.kernel)) return [{ type: 'rolled-back' }];
    if (running !== record.kernel) return [{ type: 'judged', failure: findReturnToOlderKernel(record, getCurrentBoot(host.facts)) }];
    // An administrator who swaps a disk or a card in a drained node causes kernel errors.
    const isLeftToOthers = (isInRun && isOfUnfinishedRun) || holder?.manualNode === record.node;
    const problems = watched.filter((other) => other.record === record && !isLeftToOthers).flatMap(({ verdict }) => verdict.problems);
    const lasting = problems.filter((problem) => isLasting(problem) && (areCrashesCertain || problem.area !== 'boot'));
    const excuse = cluster.bootFindings?.[record.node]?.wasShutDown === true ? [{ type: 'shut-down' } as const] : [];
    const isClean = watched.some((other) => other.record === record && record.baseline !== undefined && isBootClean(other.verdict));
    const isProven =
      isClean && record.failure?.guests === undefined && hasRunLongEnough(host.facts) && isKernelAwaited(record, cluster, config);
    const proof = isProven && bootId.known ? [{ type: 'proven', bootId: bootId.value } as const] : [];
    return [...excuse, ...proof, { type: 'running' }, { type: 'judged', failure: toKernelFailure(lasting) }];
  };
  return listKernelRecords(cluster).map((record) => listEvents(record).reduce(advanceKernelRecord, record));
}
