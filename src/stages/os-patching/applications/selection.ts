/** Decides from a machine's settings which of its applications proxroll updates, and with which recipe. */
import type { MachineSettings } from '../../../config/guest-patching.ts';
import type { PlannedApplication } from '../../../model/applications/application-record.ts';
import { findRecipeCall } from '../../../model/recipes/update-setting.ts';

type Identity = Pick<PlannedApplication, 'kind' | 'name' | 'folder'>;

/** With `upgrade: command`, the command updates the whole system in every run. */
export function mayUpdateApplications({ applications, update, upgrade }: MachineSettings): boolean {
  return upgrade !== 'command' && (update !== undefined || applications === 'update');
}

/** An `update` setting is the owner's own choice for this machine, so it alone decides what is updated there. */
export function isManaged(application: Identity, { applications, update, upgrade, exclude_applications }: MachineSettings): boolean {
  if (upgrade === 'command' || exclude_applications?.some((name) => name.toLowerCase() === application.name.toLowerCase())) return false;
  return update === undefined ? applications === 'update' : isCoveredByRecipe(application, update);
}

function isCoveredByRecipe({ kind, folder }: Identity, update: string): boolean {
  const recipe = findRecipeCall(update);
  if (recipe?.name === 'docker-compose') return recipe.arguments.some((named) => named.replace(/\/+$/, '') === folder);
  if (recipe === undefined || recipe.arguments.length > 0) return false;
  return recipe.name === 'pihole' ? kind === 'pihole' : recipe.name === 'community-scripts' && kind === 'community-script';
}

/** A recipe is replaced by its applications if they are all found. Any other `update` setting runs as it is written. */
export function findOwnCommand({ update, upgrade }: MachineSettings, found: readonly Identity[]): string | undefined {
  if (update === undefined || upgrade === 'command') return update;
  const folders = new Set(found.filter((one) => isCoveredByRecipe(one, update)).map(({ folder }) => folder));
  return folders.size >= Math.max(1, findRecipeCall(update)?.arguments.length ?? 0) ? undefined : update;
}

export function formatRecipeCall({ kind, name, folder }: Identity): string {
  if (kind === 'compose') return `recipe:docker-compose --only ${name} '${folder}'`;
  return kind === 'pihole' ? 'recipe:pihole' : 'recipe:community-scripts';
}
