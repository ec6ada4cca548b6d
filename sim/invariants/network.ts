/**
 * Checks UniFi updates: each device restarts at most once, or once in each run if its `action` asks for that. A device reported as done
 * really restarted, and the cluster is not disturbed.
 */
import { listUnifiControllers } from '../../src/config/machine-settings.ts';
import { getFaultEffect } from '../world/events.ts';
import type { RunHistory } from './history.ts';

export function checkNetworkUpdatesSafe({ facts, journal, world, config }: RunHistory): string | undefined {
  const devices = world.controllers.flatMap((controller) => controller.devices);
  const named = listUnifiControllers(config).flatMap(([, controller]) => Object.entries(controller.devices));
  const names = new Set(devices.map(({ name }) => name));
  const recurringMacs = listUnifiControllers(config).flatMap(([, one]) => (one.action === 'upgrade' ? [] : Object.keys(one.devices)));
  const recurring = new Set(devices.flatMap(({ mac, name }) => (recurringMacs.includes(mac) ? [name] : [])));
  const countBegunRuns = (index: number): number => journal.filter(({ at, event }) => at <= index && event.type === 'run.began').length;
  const restarts = new Map<string, number>();
  const away = new Set<string>();
  /** These nodes are down for reasons unrelated to the network. */
  const absent = new Set<string>();
  let isFlapping = false;
  for (const { event, index } of facts) {
    if (event.type === 'machine' && names.has(event.machine)) {
      if (event.up) away.delete(event.machine);
      else away.add(event.machine);
      const key = recurring.has(event.machine) ? `${event.machine} in run ${countBegunRuns(index)}` : event.machine;
      const count = (restarts.get(key) ?? 0) + (event.up ? 0 : 1);
      restarts.set(key, count);
      if (count > 1) return `${event.machine} was restarted ${count} times`;
    }
    if (event.type === 'node.down' && event.how !== 'fenced') absent.add(event.node);
    const lost = (getFaultEffect(event, 'cuts-off') ?? getFaultEffect(event, 'hangs'))?.node;
    if (lost !== undefined) absent.add(lost);
    if (event.type === 'node.rejoined') absent.delete(event.node);
    isFlapping ||= getFaultEffect(event, 'flaps') !== undefined;
    const isAlone = away.size > 0 && absent.size === 0 && !isFlapping;
    if (event.type === 'quorum' && !event.quorate && isAlone)
      return `the cluster lost its quorum while ${[...away].join(', ')} was restarting`;
    if (event.type === 'node.down' && event.how === 'fenced' && isAlone && !receivedGuests(event.node, facts))
      return `${event.node} was fenced while ${[...away].join(', ')} was restarting`;
    // A fenced node also counts as down until it rejoins.
    if (event.type === 'node.down') absent.add(event.node);
  }
  for (const { event } of journal) {
    if (event.type !== 'node.done' || event.stage !== 'unifi' || (event.failed ?? event.isSkippedForFault) === true) continue;
    const [mac] = named.find(([, title]) => title === event.machine) ?? [];
    const device = devices.find((device) => device.mac === mac);
    if (device === undefined || device.starts.length < 2) return `${event.machine} is reported as done, but never restarted`;
  }
  return undefined;
}

/** An operator may have moved HA guests to the node after the run checked it. */
function receivedGuests(node: string, facts: RunHistory['facts']): boolean {
  return facts.some(({ event }) => getFaultEffect(event, 'moves-guest')?.node === node);
}

/** Returns whether the title is the configured name of a UniFi device. */
export function isUnifiDeviceTitle(title: string, { config }: Pick<RunHistory, 'config'>): boolean {
  return listUnifiControllers(config).some(([, { devices }]) => Object.values(devices).includes(title));
}
