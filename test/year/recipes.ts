/** Decides what each run of an application's recipe does. */
import type { SimNode } from '../../sim/hosts/node.ts';
import type { UpdateCommandSpec } from '../../sim/world/spec.ts';
import type { World } from '../../sim/world/world.ts';
import { repeatDaily } from './local-time.ts';

const unchangedApplication: UpdateCommandSpec = { forMs: 5000, prints: ['nothing was changed'] };

export class Recipes {
  /** Called when a recipe installs a new version of a machine's application. */
  onUpdate: () => void = () => undefined;
  readonly faults = new Map<SimNode, UpdateCommandSpec>();
  readonly #outdated = new Set<SimNode>();

  constructor(world: World) {
    world.log.listen(({ event }) => {
      if (event.type === 'update-command') this.#prepare(world.node(event.machine));
    });
    // Each application has a release every 15 to 45 days.
    repeatDaily(world.timers, '15:00', (day) => {
      for (const { vmid, inside } of world.guests.all) if (inside && (day + 1) % (15 + (vmid % 31)) === 0) this.#outdated.add(inside);
    });
  }

  #prepare(system: SimNode): void {
    const fault = this.faults.get(system);
    const isUpdating = fault === undefined && this.#outdated.delete(system);
    system.updateCommand = fault ?? (isUpdating ? {} : unchangedApplication);
    if (isUpdating) this.onUpdate();
  }
}
