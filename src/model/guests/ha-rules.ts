/** Where the HA manager may run a guest, and where it will. */
import { compareNamesNaturally } from '../text/compare-names.ts';
import { getHaServiceId, type GuestFacts } from './guest.ts';
import type { HaFacts, HaRule, ClusterState } from '../cluster/cluster-state.ts';

/** @returns why the manager's rules do not let it run this guest there; empty if they do, or if it does not run the guest */
export function findHaRuleObstacles(guest: GuestFacts, target: string, snapshot: ClusterState): readonly string[] {
  const ha = getActiveHa(snapshot);
  if (ha === undefined || guest.ha === undefined || ha.rules === undefined) return [];
  if (!ha.rules.known) return [`the rules of the HA manager are unknown (${ha.rules.why})`];
  const sid = getHaServiceId(guest);
  return ha.rules.value.filter((rule) => rule.services.includes(sid)).flatMap((rule) => findRuleViolations(rule, sid, target, ha));
}

/**
 * The manager's preference for each node: it takes one of the highest. Nodes it may not use are missing; nodes outside a rule that is not strict come
 * after those that it names.
 */
export function getHaNodePriorities(guest: GuestFacts, snapshot: ClusterState): Readonly<Record<string, number>> {
  const ha = getActiveHa(snapshot);
  if (ha === undefined) return {};
  const rules = ha.rules?.known === true ? ha.rules.value : [];
  const sid = getHaServiceId(guest);
  const rule = rules.find((one) => one.kind === 'node-affinity' && one.services.includes(sid));
  const online = Object.entries(ha.nodes).flatMap(([name, { state }]) => (state === 'online' ? [name] : []));
  if (rule?.kind !== 'node-affinity') return Object.fromEntries(online.map((name) => [name, 0]));
  return Object.fromEntries(
    online.flatMap((name): readonly (readonly [string, number])[] => {
      if (rule.nodes.includes(name)) return [[name, rule.priorities?.[name] ?? 0]];
      return rule.strict ? [] : [[name, -1]];
    }),
  );
}

/** The other nodes to which the manager may move this guest. It looks at neither storages nor replicas. */
export function listHaTargetNodes(guest: GuestFacts, snapshot: ClusterState): readonly string[] {
  const wish = getHaNodePriorities(guest, snapshot);
  const open = Object.keys(wish).filter((name) => name !== guest.node && findHaRuleObstacles(guest, name, snapshot).length === 0);
  const highest = Math.max(...open.map((name) => wish[name] ?? 0));
  return open.filter((name) => wish[name] === highest).sort(compareNamesNaturally);
}

/** Whether the manager moves it back to its node once that is available again. */
export function hasHaFailback(guest: GuestFacts, snapshot: ClusterState): boolean {
  const sid = getHaServiceId(guest);
  return getActiveHa(snapshot)?.services.find((service) => service.sid === sid)?.failback !== false;
}

/** Services that the manager counts for a node when it looks for the one with the fewest: also those on their way there. */
export function listHaServicesOnNode(node: string, snapshot: ClusterState): readonly string[] {
  const services = getActiveHa(snapshot)?.services ?? [];
  return services
    .filter((service) => (service.target ?? service.node) === node && !/^(stopped|request_start|queued)$/.test(service.state))
    .map(({ sid }) => sid);
}

function findRuleViolations(rule: HaRule, sid: string, target: string, ha: ActiveHaFacts): readonly string[] {
  if (rule.kind === 'node-affinity')
    return rule.strict && !rule.nodes.includes(target)
      ? [`the HA rule ${rule.id} allows ${rule.nodes.length === 0 ? 'no node' : rule.nodes.join(', ')} only`]
      : [];
  const home = ha.services.find((service) => service.sid === sid)?.node;
  const partners = ha.services
    .filter((service) => service.sid !== sid && rule.services.includes(service.sid) && isServiceRunning(service))
    .map((service) => ({ sid: service.sid, on: service.target ?? service.node }));
  if (rule.affinity === 'negative')
    return partners
      .filter(({ on }) => on === target)
      .map((partner) => `the HA rule ${rule.id} keeps it apart from ${partner.sid}, which is there`);
  // Partners on its own node come along.
  return partners
    .filter(({ on }) => on !== home && on !== target)
    .map((partner) => `the HA rule ${rule.id} keeps it together with ${partner.sid}, which is on ${partner.on}`);
}

type ActiveHaFacts = HaFacts & { readonly kind: 'used' };

function getActiveHa({ ha }: ClusterState): ActiveHaFacts | undefined {
  return ha.known && ha.value.kind === 'used' ? ha.value : undefined;
}

function isServiceRunning({ state, requested }: ActiveHaFacts['services'][number]): boolean {
  return requested === 'started' && state !== 'stopped';
}
