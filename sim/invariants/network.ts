/** What is done to a network: each device starts anew once at most, what is called done was, and the cluster never notices. */
import { listUnifiControllers } from '../../src/config/machine-settings.ts';
import { getFaultEffect } from '../world/events.ts';
import type { RunHistory } from './history.ts';

export function checkNetworkUpdatesSafe({ facts, journal, world, config }: RunHistory): string | undefined {
  const devices = world.controllers.flatMap((controller) => controller.devices);
  const named = listUnifiControllers(config).flatMap(([, said]) => Object.entries(said.devices));
  const names = new Set(devices.map(({ name }) => name));
  const restarts = new Map<string, number>();
  const away = new Set<string>();
  /** Nodes that are missing for another reason. */
  const gone = new Set<string>();
  let isUnsteady = false;
  for (const { event } of facts) {
    if (event.type === 'machine' && names.has(event.machine)) {
      if (event.up) away.delete(event.machine);
      else away.add(event.machine);
      const count = (restarts.get(event.machine) ?? 0) + (event.up ? 0 : 1);
      restarts.set(event.machine, count);
      if (count > 1) return `${event.machine} was restarted ${count} times`;
    }
    if (event.type === 'node.down' && event.how !== 'fenced') gone.add(event.node);
    const lost = (getFaultEffect(event, 'cuts-off') ?? getFaultEffect(event, 'hangs'))?.node;
    if (lost !== undefined) gone.add(lost);
    if (event.type === 'node.rejoined') gone.delete(event.node);
    isUnsteady ||= getFaultEffect(event, 'flaps') !== undefined;
    const isAlone = away.size > 0 && gone.size === 0 && !isUnsteady;
    if (event.type === 'quorum' && !event.quorate && isAlone) return `the cluster lost its quorum while ${[...away].join(', ')} was away`;
    if (event.type === 'node.down' && event.how === 'fenced' && isAlone && !receivedGuests(event.node, facts))
      return `${event.node} was fenced while ${[...away].join(', ')} was away`;
    // From then on the others miss it too, until it is back.
    if (event.type === 'node.down') gone.add(event.node);
  }
  for (const { event } of journal) {
    if (event.type !== 'node.done' || event.stage !== 'unifi' || event.failed === true) continue;
    const [mac] = named.find(([, title]) => title === event.node) ?? [];
    const device = devices.find((one) => one.mac === mac);
    if (device === undefined || device.starts.length < 2) return `${event.node} is called done and has not started anew`;
  }
  return undefined;
}

/** Somebody may have sent guests of the HA manager there after it was looked at. */
function receivedGuests(node: string, facts: RunHistory['facts']): boolean {
  return facts.some(({ event }) => getFaultEffect(event, 'moves-guest')?.node === node);
}

/** As its configuration calls it. */
export function isUnifiDeviceTitle(title: string, { config }: Pick<RunHistory, 'config'>): boolean {
  return listUnifiControllers(config).some(([, { devices }]) => Object.values(devices).includes(title));
}
