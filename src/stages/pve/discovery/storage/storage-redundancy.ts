/** Collects a node's facts about DRBD, multipath and GlusterFS, and derives the storage part of its health baseline. */
import type { HostShell } from '../../../../clients/core/command.ts';
import type { Config } from '../../../../config/schema.ts';
import { buildRedundancyBaseline } from '../../../../gates/storage/storage-redundancy.ts';
import { lacksOnlyRedundancy, type HostFacts } from '../../../../model/cluster/node.ts';
import type { RedundancySystem } from '../../../../model/storage/storage-redundancy.ts';
import type { NodeHealthBaseline } from '../../../../model/plan/step.ts';
import { knownValue, type QueryResult } from '../../../../model/query-result.ts';
import { readRedundantStorages } from '../../clients/redundancy/facts.ts';

/**
 * Reads the state of the storage systems (DRBD, multipath, GlusterFS) that were detected on the node, except those that the configuration
 * excludes.
 */
export async function readStorageRedundancyFacts(
  node: HostShell,
  detected: QueryResult<readonly RedundancySystem[]>,
  config: Config,
): Promise<Pick<HostFacts, 'redundancy'>> {
  if (!detected.known) return { redundancy: detected };
  const systems = detected.value.filter((system) => !config.unchecked_storage.includes(system));
  return systems.length === 0 ? {} : { redundancy: knownValue(await readRedundantStorages(node, systems)) };
}

export function buildStorageBaseline({
  zfs,
  zfsPools,
  redundancy,
}: HostFacts): Pick<NodeHealthBaseline, 'zfsPools' | 'degradedPools' | 'redundantVolumes'> {
  const hasPools = !zfs.known || zfs.value.kind !== 'absent';
  const unhealthy = zfs.known && zfs.value.kind === 'unhealthy' ? (zfs.value.pools ?? []) : [];
  return {
    ...(hasPools && zfs.known ? { degradedPools: unhealthy.filter(lacksOnlyRedundancy).map(({ name }) => name) } : {}),
    ...(hasPools && zfsPools?.known === true ? { zfsPools: zfsPools.value } : {}),
    ...(redundancy?.known === true ? { redundantVolumes: buildRedundancyBaseline(redundancy.value) } : {}),
  };
}
