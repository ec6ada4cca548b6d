/** Corrects the targets that the simulated operator types. */
import type { World } from '../world/world.ts';

/** Leaves out the guests that have been deleted, unless no target would be left, which would mean the whole cluster. */
export function omitDeletedTargets(targets: readonly string[] | undefined, world: World): readonly string[] | undefined {
  const deleted = Object.keys(world.spec.guests ?? {}).filter((vmid) => world.guests.find(Number(vmid)) === undefined);
  const remaining = targets?.filter((target) => !deleted.includes(target));
  return remaining?.length === 0 ? targets : remaining;
}
