/** The invariant for clusters whose nodes run different releases of Proxmox VE. */
import { getFaultEffect } from '../world/events.ts';
import { isInMaintenance, type RunHistory } from './history.ts';

/** A move begins within two rounds of the HA manager's order, even if the run has given the drain up by then. */
const haOrderDelayMs = 20_000;

/**
 * Checks every migration that proxroll or the HA manager started, even if it failed. An operator's own migrations are exempt.
 * So is the manager's recovery of a guest that a power failure has stopped, because the run has no part in it.
 *
 * One more case is exempt. A node that boots before it is empty needs its LRM, whose start may draw guests back for a moment.
 */
export function checkNoMoveToOlderRelease({ facts, journal, world }: Pick<RunHistory, 'facts' | 'journal' | 'world'>): string | undefined {
  const releases = new Map(world.nodes.map(({ name, spec }) => [name, spec.pve ?? 9]));
  const manualTargets = new Map<number, string>();
  const stoppedByPowerLoss = new Set<number>();
  const bootedDuringDrain = new Set<string>();
  const drawnBack = new Map<number, string>();
  const maintenanceLostAtMs = new Map<string, number>();
  for (const [index, { event, atMs }] of facts.entries()) {
    if (event.type === 'node.up' && isBeingEmptied(event.node, index, journal)) bootedDuringDrain.add(event.node);
    if (event.type === 'ha.maintenance' && !event.on && bootedDuringDrain.has(event.node) && isBeingEmptied(event.node, index, journal))
      maintenanceLostAtMs.set(event.node, atMs);
    const manual = getFaultEffect(event, 'moves-guest');
    if (manual !== undefined) manualTargets.set(manual.vmid, manual.node);
    const upgraded = getFaultEffect(event, 'upgrades-release')?.node;
    if (upgraded !== undefined) releases.set(upgraded, 9);
    if (event.type === 'guest.stopped' && event.cause === 'power-loss') stoppedByPowerLoss.add(event.vmid);
    if (event.type === 'guest.runs') stoppedByPowerLoss.delete(event.vmid);
    if (event.type !== 'migration.started') continue;
    if (manualTargets.get(event.vmid) === event.to && manualTargets.delete(event.vmid)) continue;
    const isManaged = world.guests.find(event.vmid)?.ha !== undefined;
    if (isManaged && stoppedByPowerLoss.has(event.vmid)) continue;
    const isOrderedAtBoot = atMs - (maintenanceLostAtMs.get(event.to) ?? -Infinity) <= haOrderDelayMs;
    if (isManaged && bootedDuringDrain.has(event.to) && (isOrderedAtBoot || isBeingEmptied(event.to, index, journal))) {
      drawnBack.set(event.vmid, event.to);
      continue;
    }
    if (drawnBack.get(event.vmid) === event.from && isBeingEmptied(event.from, index, journal)) continue;
    const [from, to] = [releases.get(event.from) ?? 9, releases.get(event.to) ?? 9];
    if (to < from) return `${event.title} was migrated from ${event.from} (release ${from}) to ${event.to} (release ${to})`;
  }
  return undefined;
}

function isBeingEmptied(node: string, factIndex: number, journal: RunHistory['journal']): boolean {
  const steps = [`pve/${node}/maintenance-on`, `pve/${node}/drain`];
  const last = journal
    .flatMap(({ at, event }) => (at <= factIndex && event.type === 'step.done' && steps.includes(event.step) ? [event.step] : []))
    .at(-1);
  return isInMaintenance(journal, factIndex, node) && last !== `pve/${node}/drain`;
}
