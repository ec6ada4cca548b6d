/** Checks that a patched node has all its ZFS pools again, and that DRBD, multipath and GlusterFS are as redundant as before. */
import { runQueries } from '../../../clients/core/query.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { listRedundancyShortfalls } from '../../../gates/storage-redundancy.ts';
import type { ZfsHealth } from '../../../model/cluster/node.ts';
import type { RedundancySystem } from '../../../model/cluster/storage-redundancy.ts';
import type { NodeHealthBaseline } from '../../../model/plan/step.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import { readRedundantStorages, redundancySystemsQuery } from '../clients/redundancy/facts.ts';
import type { RecoveryProblem } from '../../../gates/acceptance.ts';

/**
 * Reports the ZFS pools that the node had before it was patched and that are now missing. proxroll 0.3.0 and earlier did not record the
 * pool names, so nothing is reported for a node that such a release inspected.
 */
export function listMissingZfsPools(
  node: string,
  { zfsPools: before = [] }: NodeHealthBaseline,
  health: QueryResult<ZfsHealth>,
  names: QueryResult<readonly string[]>,
): readonly RecoveryProblem[] {
  if (before.length === 0) return [];
  if (!names.known) return [{ headline: names.why }];
  const imported = health.known && health.value.kind === 'absent' ? [] : names.value;
  return before
    .filter((pool) => !imported.includes(pool))
    .map((pool) => ({ headline: `ZFS pool ${pool} is no longer imported on ${node}`, key: { kind: 'zfs-pool', names: [pool] } }));
}

export interface RedundancyRecovery {
  /** The list has at most one entry, which covers all volumes. */
  readonly problems: readonly RecoveryProblem[];
  /** The storage system that is resyncing. The field is set only if the resync will resolve all problems. */
  readonly healingSystem?: RedundancySystem;
  readonly advice?: string;
}

/**
 * Compares the node's DRBD, multipath and GlusterFS volumes with their state before the node was patched. No command is sent to a node that
 * had no such volumes.
 *
 * @throws ShellError if the node does not respond.
 */
export async function checkRedundancyRecovery(node: string, before: NodeHealthBaseline, context: RunContext): Promise<RedundancyRecovery> {
  const baseline = (before.redundantVolumes ?? []).filter(({ system }) => !context.runtime.config.unchecked_storage.includes(system));
  if (baseline.length === 0) return { problems: [] };
  const shell = getHostShell(context, node);
  const { detected } = await runQueries(shell, { detected: redundancySystemsQuery });
  if (!detected.known) return { problems: [{ headline: detected.why }] };
  const systems = detected.value.filter((system) => baseline.some((volume) => volume.system === system));
  const shortfalls = listRedundancyShortfalls(node, baseline, await readRedundantStorages(shell, systems));
  // A volume that will not heal by itself is named first, because it needs the administrator.
  const stuck = shortfalls.find(({ isHealing }) => !isHealing);
  const first = stuck ?? shortfalls[0];
  if (first === undefined) return { problems: [] };
  const problem = shortfalls.length === 1 ? first.problem : `${first.problem}, and ${shortfalls.length - 1} more`;
  const advice = `restore the redundancy, or accept the risk by adding ${first.system} to unchecked_storage; then: proxroll resume`;
  const names = shortfalls.flatMap(({ remainingPaths }) => (remainingPaths === undefined ? [] : [remainingPaths]));
  const key = names.length === shortfalls.length ? { key: { kind: 'multipath', names } as const } : {};
  return { problems: [{ headline: problem, ...key }], advice, ...(stuck === undefined ? { healingSystem: first.system } : {}) };
}
