/** The invariant for clusters whose nodes run different releases of Proxmox VE. */
import { getFaultEffect } from '../world/events.ts';
import type { RunHistory } from './history.ts';

/** Checks every migration that proxroll or the HA manager started, even if it failed. An operator's own migrations are exempt. */
export function checkNoMoveToOlderRelease({ facts, journal, world }: RunHistory): string | undefined {
  const releases = new Map(world.nodes.map(({ name, spec }) => [name, spec.pve ?? 9]));
  const manualTargets = new Map<number, string>();
  for (const [index, { event }] of facts.entries()) {
    const manual = getFaultEffect(event, 'moves-guest');
    if (manual !== undefined) manualTargets.set(manual.vmid, manual.node);
    const upgraded = getFaultEffect(event, 'upgrades-release')?.node;
    if (upgraded !== undefined) releases.set(upgraded, 9);
    if (event.type !== 'migration.started') continue;
    if (manualTargets.get(event.vmid) === event.to && manualTargets.delete(event.vmid)) continue;
    const [from, to] = [releases.get(event.from) ?? 9, releases.get(event.to) ?? 9];
    if (
      to < from &&
      !isPausedWithNodeInMaintenance(
        journal.filter(({ at }) => at <= index),
        event.to,
      )
    )
      return `${event.title} was migrated from ${event.from} (release ${from}) to ${event.to} (release ${to})`;
  }
  return undefined;
}

/**
 * The HA manager may count a node in maintenance as online for a moment after the node has booted (`update` in PVE::HA::NodeStatus).
 * A paused run cannot keep the manager from moving guests back in that moment.
 */
function isPausedWithNodeInMaintenance(journal: RunHistory['journal'], node: string): boolean {
  const events = journal.map(({ event }) => event);
  const lastChange = events.filter((event) => 'loan' in event && event.loan.kind === 'ha-maintenance' && event.loan.node === node).at(-1);
  const lastPauseOrResume = events.filter(({ type }) => type === 'run.paused' || type === 'run.resumed').at(-1);
  return lastPauseOrResume?.type === 'run.paused' && lastChange?.type === 'loan.taken';
}
