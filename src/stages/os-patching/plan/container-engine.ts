/** An old container engine may be unable to start containers with the helper programs of its successor. */
import type { MachineToPatch } from '../machine/machine.ts';
import { listContainerEngineUpdates } from '../health/engine-updates.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import { findRecipeCall } from '../../../model/recipes/update-setting.ts';

/** Lists the pending packages that replace the engine on which the machine's Compose recipe runs. */
export function listComposeEngineUpdates(
  { settings: { update }, dueApplications = [] }: MachineToPatch,
  set: PackageSet,
): readonly string[] {
  const runsRecipe =
    update === undefined ? dueApplications.some(({ kind }) => kind === 'compose') : findRecipeCall(update)?.name === 'docker-compose';
  return runsRecipe ? listContainerEngineUpdates(set) : [];
}
