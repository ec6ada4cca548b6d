/** A rebooted node's DRBD copy or GlusterFS brick must be up to date before the next node is rebooted. */
import { getResyncMs, usesRedundancySystem } from '../cluster/redundant-storage.ts';
import { wasShutDownByOperator, type RunHistory } from './history.ts';

export function checkNoRebootDuringResync({ facts, world, config }: RunHistory): string | undefined {
  const systems = (['drbd', 'glusterfs'] as const).filter((system) => !config.unchecked_storage.includes(system));
  const syncedAtMs = new Map<string, number>();
  for (const { event, atMs, index } of facts) {
    if (event.type !== 'node.up' && event.type !== 'node.asked-to-reboot') continue;
    const node = world.nodes.find(({ name }) => name === event.node);
    if (node === undefined || !systems.some((system) => usesRedundancySystem(world, node, system))) continue;
    if (event.type === 'node.up') syncedAtMs.set(node.name, atMs + getResyncMs(node));
    else if (!wasShutDownByOperator(facts, node.name, index)) {
      const [syncing] = [...syncedAtMs].find(([name, untilMs]) => name !== node.name && untilMs > atMs) ?? [];
      if (syncing !== undefined) return `${node.name} was rebooted while the copy on ${syncing} was still syncing`;
    }
  }
  return undefined;
}
