/** Decides when a node's turn sets or lifts proxroll's own kernel pin, and predicts which kernel the node boots afterwards. */
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { KernelFacts, NodeFacts } from '../../../../model/cluster/node.ts';
import { emptyPackageSet, type PackageSet } from '../../../../model/packages/package-set.ts';
import { getKernelRejectionTarget, isKernelRejected, type Rejection } from '../../../../model/rejected-versions/rejection.ts';
import { compareVersions } from '../../../../model/packages/version.ts';
import { knownValue, valueOrDefault } from '../../../../model/query-result.ts';
import { listKernelReleases } from './reboot-reasons.ts';
import { findNodeRollback, getPurpose } from '../../../../model/run/run-spec.ts';
import { isIntervention } from '../../../../model/run/purpose.ts';
import type { RunConfig } from '../../../../config/run-config.ts';

export interface PinReplacement {
  readonly kernel: string;
  /** True if the kernel has to be pinned in turn, because a newer one is installed that the node must not boot. */
  readonly needsPin: boolean;
}

/**
 * Returns the kernel for which proxroll's pin is lifted. That is the newest one if it is later than the bad one, and otherwise an update
 * of the pinned series. The latter is not taken if every new kernel is to be tried first, because a pinned kernel gets no trial boot.
 *
 * @param set The packages that are still to be installed.
 */
export function findKernelReplacingPin(
  node: string,
  { rollbackPin, installed }: KernelFacts,
  set: PackageSet,
  rejections: readonly Rejection[],
  config: Pick<RunConfig, 'new_kernel'>,
): PinReplacement | undefined {
  if (rollbackPin === undefined) return undefined;
  const { kernel: pinned, badKernel } = rollbackPin;
  const kernels = [...installed, ...listKernelReleases(set)].sort((a, b) => compareVersions(b, a));
  const isLater = (kernel: string, other: string) => compareVersions(kernel, other) > 0 && !isKernelRejected(rejections, node, kernel);
  const [newest] = kernels;
  if (newest !== undefined && isLater(newest, badKernel)) return { kernel: newest, needsPin: false };
  if (config.new_kernel === 'try' || config.new_kernel === 'try-or-block') return undefined;
  const isInPinnedSeries = (kernel: string) => getKernelRejectionTarget(kernel).package === getKernelRejectionTarget(pinned).package;
  const floor = isInPinnedSeries(badKernel) && compareVersions(badKernel, pinned) > 0 ? badKernel : pinned;
  const update = kernels.find((kernel) => isInPinnedSeries(kernel) && isLater(kernel, floor));
  return update === undefined ? undefined : { kernel: update, needsPin: true };
}

/** Returns the kernel for which the node's next turn lifts the pin. The pin stays while the rejections cannot be read. */
export function predictKernelReplacingPin({ name, host }: NodeFacts, cluster: ClusterState, config: RunConfig): PinReplacement | undefined {
  const { rejections = knownValue([]) } = cluster;
  if (!host.answered || !host.facts.kernel.known || !rejections.known) return undefined;
  if (isIntervention(getPurpose(config))) return undefined;
  return findKernelReplacingPin(
    name,
    host.facts.kernel.value,
    valueOrDefault(host.facts.pending, emptyPackageSet),
    rejections.value,
    config,
  );
}

/** Returns the cluster as it will be once the pins have been set or lifted, from which the reboots and their checks follow as usual. */
export function withPlannedKernelPins(cluster: ClusterState, config: RunConfig): ClusterState {
  const nodes = cluster.nodes.map((node): NodeFacts => {
    const kernel = predictKernelFacts(node, cluster, config);
    return kernel === undefined || !node.host.answered
      ? node
      : { ...node, host: { ...node.host, facts: { ...node.host.facts, kernel: knownValue(kernel) } } };
  });
  return nodes.every((node, index) => node === cluster.nodes[index]) ? cluster : { ...cluster, nodes };
}

function predictKernelFacts(node: NodeFacts, cluster: ClusterState, config: RunConfig): KernelFacts | undefined {
  if (!node.host.answered || !node.host.facts.kernel.known) return undefined;
  const now = node.host.facts.kernel.value;
  const rollback = findNodeRollback(config);
  if (rollback?.kind === 'kernel' && rollback.node === node.name)
    return { ...(rollback.keepsPin === true ? now : withKernelOnPartitions(now, rollback.to)), expected: rollback.to, pinned: true };
  const later = predictKernelReplacingPin(node, cluster, config)?.kernel;
  if (later === undefined) return undefined;
  const { rollbackPin: _lifted, ...unpinned } = withKernelOnPartitions(now, later);
  return { ...unpinned, pinned: false, expected: now.installed.includes(later) ? later : now.expected };
}

/**
 * proxmox-boot-tool keeps only a few kernels on the EFI partitions, and copies a pinned one there when the pin step refreshes them. A
 * partition without any kernel cannot be mounted or is gone, so it gets no copy.
 */
function withKernelOnPartitions(facts: KernelFacts, kernel: string): KernelFacts {
  if (facts.loader?.kind !== 'managed') return facts;
  const partitions = facts.loader.partitions.map((partition) =>
    partition.versions.length === 0 ? partition : { ...partition, versions: [...new Set([...partition.versions, kernel])] },
  );
  return { ...facts, loader: { ...facts.loader, partitions } };
}
