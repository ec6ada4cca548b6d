/** Gives both demos a container that its update breaks, so that they show a rollback. */
import type { OsSpec } from '../world/spec.ts';
import type { World } from '../world/world.ts';

/** The application is made up, so that no real release gets the blame. */
const application = 'webshop';
const unit = `${application}.service`;

export const shopSystem: OsSpec = {
  services: [unit],
  pending: [{ name: application, from: '2.4.1', to: '2.5.0', origin: 'Vendor:stable' }],
};

/** Makes the shop's service fail once its update is installed. */
export function breakShopOnUpdate(world: World): void {
  world.log.listen(({ event }) => {
    if (event.type !== 'package.changed' || event.name !== application || event.to !== '2.5.0') return;
    const system = world.node(event.node);
    system.services = system.services.filter((other) => other !== unit);
    system.failedUnits = [...system.failedUnits, unit];
  });
}
