/**
 * Decides when a kernel has worked for so long that an everyday fault is no longer blamed on it. A node that cannot reboot keeps a kernel
 * under watch for weeks, in which disks wear out and the power fails.
 */
import type { NodeHealthVerdict, NodeProblem } from '../../model/cluster/node-health.ts';
import type { HostFacts, NodeFacts } from '../../model/cluster/node.ts';
import type { KernelRecord } from '../../model/kernels/update-trials.ts';
import { valueOrDefault } from '../../model/query-result.ts';

const provingUptimeS = 5 * 86_400;

export function hasRunLongEnough({ uptimeS }: HostFacts): boolean {
  return valueOrDefault(uptimeS, 0) >= provingUptimeS;
}

/** A crash belongs to an earlier boot, and the kernel log is judged in the same way before and after the proof. */
export function isBootClean({ problems, warnings }: NodeHealthVerdict): boolean {
  return problems.length === 0 && warnings.every(({ area }) => area === 'boot' || area === 'kernel-log');
}

/**
 * Leaves out a proven kernel's warnings, and one lost disk. That disk still counts after a reboot, or if it is not the only one.
 *
 * @param sameKernel - The nodes that run the kernel.
 */
export function omitEverydayFaults(verdict: NodeHealthVerdict, record: KernelRecord, sameKernel: readonly NodeFacts[]): NodeHealthVerdict {
  // The lead node has a trial of its own, in which everything counts.
  if (record.provenBootId === undefined || record.soak !== undefined) return verdict;
  const isCoincidence = sameKernel.every(({ name, host }) => {
    if (!host.answered) return false;
    const { bootId, zfs } = host.facts;
    return name === record.node ? valueOrDefault(bootId, '') === record.provenBootId : zfs.known && zfs.value.kind !== 'unhealthy';
  });
  const isExcused = isCoincidence && verdict.problems.length === 1 && verdict.problems.every(isOneLostDisk);
  return { ...omitWarningsOutsideKernelLog(verdict), problems: isExcused ? [] : verdict.problems };
}

export function omitWarningsOutsideKernelLog(verdict: NodeHealthVerdict): NodeHealthVerdict {
  return { ...verdict, warnings: verdict.warnings.filter(({ area }) => area === 'kernel-log') };
}

/** The key names the pool, and then each of its faults. */
function isOneLostDisk({ key }: NodeProblem): boolean {
  return key?.kind === 'degraded-pool' && key.names.length === 2;
}
