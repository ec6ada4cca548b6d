/** Reads from the world's log which versions a machine may or must be without. */
import type { SimNode } from '../hosts/node.ts';
import type { SimPendingPackage } from '../packages/apt-state.ts';
import { resolveUpgrade, type SimPin } from '../packages/resolver.ts';
import type { RejectionSpec } from '../world/spec.ts';
import type { World } from '../world/world.ts';

/** Returns the rejections that apply to a machine, as pins. */
export function listRejectionPins(rejections: readonly RejectionSpec[], machine: SimNode, world: World): readonly SimPin[] {
  const scope = String(world.guests.all.find(({ inside }) => inside === machine)?.vmid ?? machine.name);
  return rejections
    .filter((rejection) => (rejection.machine ?? scope) === scope)
    .map(({ package: name, version }) => ({ packages: [name, `src:${name}`], version: toRegularExpressionPin(version) }));
}

/** In a rejection every star matches anything, which is not so in a pattern of apt. */
function toRegularExpressionPin(pattern: string): string {
  return `/^${pattern.replaceAll(/[.+^]/g, '\\$&').replaceAll('*', '.*')}$/`;
}

/** Returns the rejections that have applied to a machine at any time, as pins. A run's own facts lack those made while another passed it. */
export function listAllRejectionPins(machine: SimNode, world: World): readonly SimPin[] {
  const rejections = world.log.entries.flatMap(({ event }) => (event.type === 'rejections' ? event.rejections : []));
  return listRejectionPins(rejections, machine, world);
}

/** Lists the pending updates of a machine that no rejection has held back at any time. */
export function listDueUpdates(machine: SimNode, world: World): readonly SimPendingPackage[] {
  const pins = listAllRejectionPins(machine, world);
  const { pending, held } = machine.apt;
  // apt keeps back a package that needs one which is on hold.
  const upgradable = machine.apt.upgradable.filter(({ needs }) => !needs.some((name) => held.includes(name)));
  if (pins.length > 0) return resolveUpgrade(machine.apt, pins, false).packages;
  // A package that is not installed is no update. apt adds it only for one that needs it, and that one may be on hold.
  const isNeededBy = (name: string, items: readonly SimPendingPackage[]) => items.some(({ needs }) => needs.includes(name));
  const isWanted = ({ name, from }: SimPendingPackage, by: readonly SimPendingPackage[]) =>
    from !== undefined || !isNeededBy(name, pending) || isNeededBy(name, by);
  // A new package may need another, as a kernel series needs its kernel.
  let due = upgradable;
  while (!due.every((item) => isWanted(item, due))) due = due.filter((item, _index, all) => isWanted(item, all));
  return due;
}
