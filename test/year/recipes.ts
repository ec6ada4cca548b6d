/** Gives a site's guests their applications, and publishes new versions of those. */
import { findUpdatedApplication, hasNewRelease } from '../../sim/commands/services/applications.ts';
import type { SimNode } from '../../sim/hosts/node.ts';
import type { ApplicationSpec, GuestSpec, UpdateCommandSpec, WorldSpec } from '../../sim/world/spec.ts';
import type { World } from '../../sim/world/world.ts';
import { repeatDaily } from './local-time.ts';

const released = '1.0';

/** @param scripted - The containers that a community script has created. The script of the last one has no version check. */
export function withApplications(world: WorldSpec, scripted: readonly string[]): WorldSpec {
  const listApplications = (name: string): Readonly<Record<string, ApplicationSpec>> | undefined => {
    if (name === 'pihole') return { pihole: { kind: 'pihole', released } };
    if (name === 'apps') return { immich: { kind: 'compose', released }, paperless: { kind: 'compose', released } };
    const hasNoCheck = scripted.length > 2 && name === scripted.at(-1);
    return scripted.includes(name) ? { [name]: { kind: 'community-script', released, hasNoCheck } } : undefined;
  };
  const guests = Object.entries(world.guests ?? {}).map(([vmid, guest]): readonly [string, GuestSpec] => {
    const applications = listApplications(guest.name ?? '');
    return [vmid, applications === undefined ? guest : { ...guest, inside: { ...guest.inside, applications } }];
  });
  return { ...world, guests: Object.fromEntries(guests) };
}

export class Recipes {
  /** Called when a recipe installs a new version of a machine's application. */
  onUpdate: () => void = () => undefined;
  #releases = 0;

  constructor(world: World) {
    world.log.listen(({ event }) => {
      if (event.type !== 'update-command') return;
      const system = world.node(event.machine);
      const name = findUpdatedApplication(world, system, event.command) ?? '';
      if (hasNewRelease(system, name) === true && system.applications[name]?.update === undefined) this.onUpdate();
    });
    // Each application has a release every 15 to 45 days, unless its present one is faulty.
    repeatDaily(world.timers, '15:00', (day) => {
      for (const { vmid, inside } of world.guests.all)
        if (
          inside &&
          (day + 1) % (15 + (vmid % 31)) === 0 &&
          Object.values(inside.applications).every(({ update }) => update === undefined)
        )
          this.release(inside);
    });
  }

  /** @param fault - What the updater does with this release. */
  release(system: SimNode, fault?: UpdateCommandSpec): void {
    const change = { released: `1.${++this.#releases}`, ...(fault && { update: fault }) };
    const entries = Object.entries(system.applications).map(
      ([name, { update: _update, ...spec }]) => [name, { ...spec, ...change }] as const,
    );
    system.applications = Object.fromEntries(entries);
  }
}
