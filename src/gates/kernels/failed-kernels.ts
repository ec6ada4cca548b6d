/**
 * Decides which kernels have failed on a node, so that no node may boot them without a decision. A kernel fails if the node does not boot
 * it or leaves it again, or by the verdict on the node's health.
 */
import type { Config } from '../../config/schema.ts';
import { findNewestProxmoxKernel } from '../../model/kernels/kernel-waits.ts';
import type { NodeProblem } from '../../model/cluster/node-health.ts';
import type { HostFacts, NodeFacts } from '../../model/cluster/node.ts';
import type { KernelFailure, KernelRecord } from '../../model/kernels/update-trials.ts';
import { compareVersions } from '../../model/packages/version.ts';
import { mapQueryResult, type QueryResult } from '../../model/query-result.ts';
import { buildKernelRollbackRequest, formatRollbackCommand } from '../../model/run/rollback.ts';
import type { WatchedNode } from '../node-health/watched-nodes.ts';
import { toKernelFailure } from './kernel-record.ts';
import { getKernelRejectionTarget } from '../../model/rejected-versions/rejection.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export interface SuspectKernel extends KernelFailure, Pick<KernelRecord, 'node' | 'kernel' | 'companions'> {
  /** Set if the node's health could not be read. */
  readonly isUnknown?: true;
}

export interface KernelSituation {
  readonly records: readonly KernelRecord[];
  readonly nodes: readonly Pick<NodeFacts, 'name' | 'host'>[];
  /** The verdicts on the nodes that run a recorded kernel. */
  readonly watched?: readonly WatchedNode[];
  readonly config: Pick<Config, 'kernel_errors'>;
  /** The current run. An outage counts against a verified kernel only during the run that booted it. */
  readonly run?: string | undefined;
  /** The node that this run is working on. Its reboot and the pin of its trial boot are no failures. */
  readonly nodeInTurn?: string | undefined;
}

/** Lists the recorded failures, and those that the present state of the nodes shows. */
export function listSuspectKernels({ records, nodes, watched = [], config, run, nodeInTurn }: KernelSituation): readonly SuspectKernel[] {
  const recorded = records.flatMap((record) => {
    const { node, kernel, companions } = record;
    const host = nodes.find(({ name }) => name === node)?.host;
    const isJudged = host !== undefined && (node !== nodeInTurn || record.run !== run);
    const stored = findStoredFailure(record, config);
    const problems = watched.find((other) => other.record === record)?.verdict.problems ?? [];
    const isThisRun = record.run === run;
    const failure = stored ?? (isJudged ? (observeFailure(record, host, isThisRun) ?? toFailure(problems, isThisRun)) : undefined);
    return failure === undefined ? [] : [{ node, kernel, companions, ...failure }];
  });
  const unrecorded = nodes.flatMap(({ name: node, host }) => {
    if (!host.answered || !host.facts.kernel.known) return [];
    const kernel = host.facts.kernel.value.running;
    const failure = findPinBelow(kernel, host);
    const isRecorded = records.some((record) => record.node === node && record.kernel === kernel);
    return failure === undefined || isRecorded ? [] : [{ node, kernel, companions: [], ...failure }];
  });
  return [...recorded, ...unrecorded];
}

export function findStoredFailure({ failure }: KernelRecord, config: KernelSituation['config']): KernelFailure | undefined {
  return failure?.cause === 'errors' && config.kernel_errors === 'warn' ? undefined : failure;
}

function observeFailure(record: KernelRecord, host: NodeFacts['host'], isThisRun: boolean): KernelFailure | undefined {
  const { kernel, stage } = record;
  if (!host.answered) {
    if (stage === 'rebooting') return { cause: 'no-return', detail: 'it has not come back from its reboot' };
    return stage === 'verified' && isThisRun ? { cause: 'went-down', detail: 'it has stopped answering' } : undefined;
  }
  return findPinBelow(kernel, host) ?? findReturnToOlderKernel(record, getCurrentBoot(host.facts));
}

export interface CurrentBoot {
  readonly running: QueryResult<string>;
  readonly bootId: QueryResult<string>;
}

export function getCurrentBoot({ kernel, bootId }: HostFacts): CurrentBoot {
  return { running: mapQueryResult(kernel, ({ running }) => running), bootId };
}

/** A node that has left a kernel for an older one can no longer show what was wrong with it, so that is never an all-clear. */
export function findReturnToOlderKernel({ kernel, stage, bootId }: KernelRecord, boot: CurrentBoot): KernelFailure | undefined {
  if (!boot.running.known || compareVersions(boot.running.value, kernel) >= 0) return undefined;
  const running = boot.running.value;
  if (stage === 'verified') return { cause: 'fell-back', detail: `it has gone back to kernel ${running}` };
  const hasRebooted = stage === 'rebooting' && boot.bootId.known && boot.bootId.value !== bootId;
  return hasRebooted ? { cause: 'fell-back', detail: `it came back on kernel ${running}` } : undefined;
}

/** The run that has patched the node waits and pauses for its other problems itself, where each can be accepted on its own. */
function toFailure(all: readonly NodeProblem[], isThisRun: boolean): Omit<SuspectKernel, 'node' | 'kernel' | 'companions'> | undefined {
  const problems = all.filter(({ area }) => !isThisRun || area === 'boot');
  const failure = toKernelFailure(problems);
  return failure?.cause === 'unhealthy' && problems.every(({ isUnknown }) => isUnknown) ? { ...failure, isUnknown: true } : failure;
}

function findPinBelow(kernel: string, host: Extract<NodeFacts['host'], { answered: true }>): KernelFailure | undefined {
  if (!host.facts.kernel.known) return undefined;
  const { pinned, expected } = host.facts.kernel.value;
  return pinned && compareVersions(expected, kernel) < 0
    ? { cause: 'pinned-back', detail: `it was pinned to kernel ${expected}` }
    : undefined;
}

/** The key by which an administrator lets other nodes boot the kernel. Its subject is the node that failed. */
export function getSuspectKernelKey({ kernel }: Pick<SuspectKernel, 'kernel'>): { kind: 'failed-kernel'; names: readonly string[] } {
  return { kind: 'failed-kernel', names: [kernel] };
}

export function listSuspectPackages({ kernel, companions }: Pick<SuspectKernel, 'kernel' | 'companions'>): readonly string[] {
  return [`kernel ${kernel}`, ...companions];
}

export function formatSuspectPackages(suspect: Pick<SuspectKernel, 'kernel' | 'companions'>): string {
  return `suspect: ${listSuspectPackages(suspect).join(', ')}`;
}

/**
 * @param nodes With these, the command names the kernel if the node has a later one, which a plain rollback could take for the bad one. If
 * the node has left the cluster, the command only rejects the kernel.
 */
export function formatKernelRollbackAdvice(
  { node, kernel }: Pick<SuspectKernel, 'node'> & Partial<Pick<SuspectKernel, 'kernel'>>,
  nodes: KernelSituation['nodes'] = [],
): RichText {
  const host = nodes.find(({ name }) => name === node)?.host;
  if (host === undefined && nodes.length > 0 && kernel !== undefined) {
    const { package: name, version } = getKernelRejectionTarget(kernel);
    return rich`to keep that kernel off all nodes: ${cmd`proxroll reject ${name} ${posixQuote(version)}`}`;
  }
  const installed = host?.answered === true && host.facts.kernel.known ? host.facts.kernel.value.installed : [];
  const isSuperseded = kernel !== undefined && compareVersions(findNewestProxmoxKernel(installed) ?? kernel, kernel) > 0;
  return rich`to keep that kernel off all nodes: ${formatRollbackCommand(isSuperseded ? buildKernelRollbackRequest(node, kernel) : { node })}`;
}
