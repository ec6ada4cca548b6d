/** Estimates what a guest's upgrade will write to the storages under it. */
import { getGuestCommandTarget } from '../../../engine/context/guest-host.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { estimateUpgradeWriteBytes } from '../../../gates/storage/pool-space.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { MachinePlan } from '../../../model/plan/plan.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import { hasStepRole, type PackageManager, type MachineStep } from '../../../model/plan/step.ts';
import { knownValue, mapQueryResult, type QueryResult } from '../../../model/query-result.ts';
import { gib } from '../../../model/text/format.ts';
import { findDriverByName, findDriverForUpgrade } from '../package-managers/index.ts';
import type { RichText } from '../../../model/text/rich-text.ts';

/** Any upgrade is assumed to fit into this much space. Asking for its size takes as long as simulating it. */
export const ampleBytes = 16 * gib;

export interface PendingUpgrade {
  readonly tool: PackageManager;
  readonly pending: PackageSet;
}

export function findPlannedUpgrade({ steps, set }: Pick<MachinePlan, 'steps' | 'set'>): PendingUpgrade | undefined {
  const [tool] = steps.flatMap((step) => findDriverForUpgrade(step)?.name ?? []);
  return tool === undefined || set === undefined ? undefined : { tool, pending: set };
}

export function hasUnpredictableWrites(step: MachineStep): boolean {
  return hasStepRole(step, 'package-upgrade', 'update-command') && findDriverForUpgrade(step)?.upgradeSize === undefined;
}

/** Returns the command that shows a person the size of the turn's upgrade. */
export function findUpgradeSizeCommand({ steps }: Pick<MachinePlan, 'steps'>): RichText | undefined {
  return steps.flatMap((step) => findDriverForUpgrade(step)?.upgradeSize?.manualCommand ?? [])[0];
}

/** The result is 0 if the package manager names no sizes. It leaves out an `update` command, whose writes nobody can tell beforehand. */
export async function readUpgradeWriteBytes(
  upgrade: PendingUpgrade | undefined,
  guest: GuestFacts,
  cluster: ClusterState,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<QueryResult<number>> {
  if (upgrade === undefined || upgrade.pending.changes.length === 0) return knownValue(0);
  const inside = { shell: ports.shell, host: getGuestCommandTarget(guest, cluster, config) };
  const size = findDriverByName(upgrade.tool)?.upgradeSize;
  return size === undefined ? knownValue(0) : mapQueryResult(await size.read(inside, upgrade.pending), estimateUpgradeWriteBytes);
}
