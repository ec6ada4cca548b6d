/**
 * Decides what an observation of the cluster adds to the kernel records. A reboot or a vacuumed journal destroys evidence, so whatever
 * cannot be repaired is recorded when it is first seen.
 */
import { isNodeExcluded } from '../config/node-settings.ts';
import type { Config } from '../config/schema.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { NodeProblem } from '../model/cluster/node-health.ts';
import { listKernelRecords, type KernelFailure, type KernelRecord } from '../model/cluster/update-trials.ts';
import { isKernelRejected, type Rejection } from '../model/packages/rejection.ts';
import { compareVersions } from '../model/packages/version.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../model/query-result.ts';
import { maxReasonLength, toSingleLine } from '../model/text/untrusted-text.ts';
import { findReturnToOlderKernel, getCurrentBoot } from './failed-kernels.ts';
import { listWatchedNodes } from './watched-nodes.ts';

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
  return listKernelRecords(cluster).map((record) => {
    const host = cluster.nodes.find(({ name }) => name === record.node)?.host;
    const isOfUnfinishedRun = holder?.run === record.run;
    if (host?.answered !== true || !host.facts.kernel.known || (isOfUnfinishedRun && record.stage !== 'verified')) return record;
    const { running, expected } = host.facts.kernel.value;
    const isLeaving = [running, expected].some((kernel) => compareVersions(kernel, record.kernel) < 0);
    if (isLeaving && !rejections.known) return record;
    const forAllMachines = valueOrDefault(rejections, []).filter(({ machine }) => machine === undefined);
    // A rollback is a decision already. If its rejection is lifted, the kernel is tried again from the start.
    if (isLeaving && isKernelRejected(forAllMachines, record.node, record.kernel)) return withStage(record, 'planned');
    if (running !== record.kernel) return withFailure(record, findReturnToOlderKernel(record, getCurrentBoot(host.facts)));
    // An administrator who swaps a disk or a card in a drained node causes kernel errors.
    const isLeftToOthers = (isInRun && isOfUnfinishedRun) || holder?.manualNode === record.node;
    const problems = isLeftToOthers ? [] : (watched.find((other) => other.record === record)?.verdict.problems ?? []);
    // A person has booted a kernel that a run had only installed.
    const booted = record.stage === 'planned' ? withStage(record, 'verified') : record;
    return withFailure(booted, findLastingFailure(problems, areCrashesCertain));
  });
}

function findLastingFailure(problems: readonly NodeProblem[], areCrashesCertain: boolean): KernelFailure | undefined {
  const crashes = problems.find(({ area }) => area === 'boot');
  if (crashes !== undefined && areCrashesCertain) return { cause: 'went-down', detail: crashes.headline };
  const errors = problems.find(({ kernelErrors }) => kernelErrors !== undefined);
  return errors && { cause: 'errors', detail: errors.headline };
}

function withStage(record: KernelRecord, stage: KernelRecord['stage']): KernelRecord {
  return record.stage === stage ? record : { ...record, stage };
}

/** The first failure stays, unless it is one that can lapse: by a repair, or by `kernel_errors: warn`. */
function withFailure(record: KernelRecord, failure: KernelFailure | undefined): KernelRecord {
  const { failure: old } = record;
  const canLapse = old === undefined || old.cause === 'unhealthy' || old.cause === 'errors';
  if (failure === undefined || !canLapse || failure.cause === old?.cause) return record;
  const detail = old === undefined ? failure.detail : `${failure.detail}; earlier: ${old.detail}`;
  return { ...record, failure: { cause: failure.cause, detail: toSingleLine(detail, maxReasonLength) } };
}
