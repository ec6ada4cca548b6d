/** Estimates what a guest's upgrade will write to the storages under it. */
import { upgradeArchiveSizesQuery } from '../../../clients/apt/simulation.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { getGuestCommandTarget } from '../../../engine/machines/guest-host.ts';
import type { Runtime } from '../../../engine/runtime.ts';
import { estimateUpgradeWriteBytes } from '../../../gates/pool-space.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { MachinePlan } from '../../../model/plan/plan.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import { getStepKindWithoutStage, type PackageManager } from '../../../model/plan/step.ts';
import { knownValue, mapQueryResult, type QueryResult } from '../../../model/query-result.ts';
import { gib } from '../../../model/text/format.ts';
import { dnfArchiveSizeQuery } from '../clients/dnf.ts';
import { buildUpgradeRequest } from '../non-apt-withholding.ts';

/** Any upgrade is assumed to fit into this much space. Asking for its size takes as long as simulating it. */
export const ampleBytes = 16 * gib;

export interface PendingUpgrade {
  readonly tool: PackageManager;
  readonly pending: PackageSet;
}

const toolsByStepKind: Readonly<Record<string, PackageManager>> = { upgrade: 'apt', 'dnf-upgrade': 'dnf', 'apk-upgrade': 'apk' };

export function findPlannedUpgrade({ steps, set }: Pick<MachinePlan, 'steps' | 'set'>): PendingUpgrade | undefined {
  const [tool] = steps.flatMap(({ kind }) => toolsByStepKind[getStepKindWithoutStage(kind)] ?? []);
  return tool === undefined || set === undefined ? undefined : { tool, pending: set };
}

/** The result is 0 for apk, whose simulation names no sizes. It leaves out an `update` command, whose writes nobody can tell beforehand. */
export async function readUpgradeWriteBytes(
  upgrade: PendingUpgrade | undefined,
  guest: GuestFacts,
  cluster: ClusterState,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<QueryResult<number>> {
  if (upgrade === undefined || upgrade.pending.changes.length === 0) return knownValue(0);
  const inside = { shell: ports.shell, host: getGuestCommandTarget(guest, cluster, config) };
  if (upgrade.tool === 'apt')
    return mapQueryResult(await tryQuery(inside, upgradeArchiveSizesQuery(upgrade.pending)), estimateUpgradeWriteBytes);
  if (upgrade.tool !== 'dnf') return knownValue(0);
  const bytes = await tryQuery(inside, dnfArchiveSizeQuery(buildUpgradeRequest(upgrade.pending)));
  return mapQueryResult(bytes, (totalBytes) => estimateUpgradeWriteBytes({ missingBytes: totalBytes, totalBytes }));
}
