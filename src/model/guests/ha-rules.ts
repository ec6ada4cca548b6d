/** Predicts on which nodes the HA manager may and will place a guest. */
import { compareNamesNaturally } from '../text/compare-names.ts';
import { getHaServiceId, type GuestFacts } from './guest.ts';
import type { HaFacts, HaRule, ClusterState } from '../cluster/cluster-state.ts';

/** Lists the HA rules that keep the guest off the target node. The list is empty for a guest that is not under HA. */
export function findHaRuleObstacles(guest: GuestFacts, target: string, cluster: ClusterState): readonly string[] {
  const ha = getActiveHa(cluster);
  if (ha === undefined || guest.ha === undefined || ha.rules === undefined) return [];
  if (!ha.rules.known) return [`the HA rules could not be read (${ha.rules.why})`];
  const sid = getHaServiceId(guest);
  return ha.rules.value.filter((rule) => rule.services.includes(sid)).flatMap((rule) => findRuleViolations(rule, sid, target, ha));
}

/**
 * Returns the HA priority of each node that may run the guest. The HA manager picks a node with the highest priority. With a non-strict
 * rule, nodes outside the rule rank below the nodes in it.
 */
export function getHaNodePriorities(guest: GuestFacts, cluster: ClusterState): Readonly<Record<string, number>> {
  const ha = getActiveHa(cluster);
  if (ha === undefined) return {};
  const rules = ha.rules?.known === true ? ha.rules.value : [];
  const sid = getHaServiceId(guest);
  const rule = rules.find((candidate) => candidate.kind === 'node-affinity' && candidate.services.includes(sid));
  const online = Object.entries(ha.nodes).flatMap(([name, { state }]) => (state === 'online' ? [name] : []));
  if (rule?.kind !== 'node-affinity') return Object.fromEntries(online.map((name) => [name, 0]));
  return Object.fromEntries(
    online.flatMap((name): readonly (readonly [string, number])[] => {
      if (rule.nodes.includes(name)) return [[name, rule.priorities?.[name] ?? 0]];
      return rule.strict ? [] : [[name, -1]];
    }),
  );
}

/** Lists the other nodes to which the HA manager may move the guest. The manager ignores storages and replicas when it chooses. */
export function listHaTargetNodes(guest: GuestFacts, cluster: ClusterState): readonly string[] {
  const priorities = getHaNodePriorities(guest, cluster);
  const allowed = Object.keys(priorities).filter((name) => name !== guest.node && findHaRuleObstacles(guest, name, cluster).length === 0);
  const highest = Math.max(...allowed.map((name) => priorities[name] ?? 0));
  return allowed.filter((name) => priorities[name] === highest).sort(compareNamesNaturally);
}

/** Returns true if the HA manager moves the guest back once its node is available again. */
export function hasHaFailback(guest: GuestFacts, cluster: ClusterState): boolean {
  const sid = getHaServiceId(guest);
  return findHaService(sid, getActiveHa(cluster)?.services ?? [])?.failback !== false;
}

/** Caches an index of the HA services, because searching the list for each of thousands of guests would take quadratic time. */
const serviceIndexCache = new WeakMap<ActiveHaFacts['services'], ReadonlyMap<string, ActiveHaFacts['services'][number]>>();

function findHaService(sid: string, services: ActiveHaFacts['services']): ActiveHaFacts['services'][number] | undefined {
  const index = serviceIndexCache.get(services) ?? new Map(services.map((service) => [service.sid, service]));
  serviceIndexCache.set(services, index);
  return index.get(sid);
}

/** Lists the HA services that run on a node or are migrating to it. The HA manager counts these services to find the least loaded node. */
export function listHaServicesOnNode(node: string, cluster: ClusterState): readonly string[] {
  const services = getActiveHa(cluster)?.services ?? [];
  return services
    .filter((service) => (service.target ?? service.node) === node && !/^(stopped|request_start|queued)$/.test(service.state))
    .map(({ sid }) => sid);
}

function findRuleViolations(rule: HaRule, sid: string, target: string, ha: ActiveHaFacts): readonly string[] {
  if (rule.kind === 'node-affinity')
    return rule.strict && !rule.nodes.includes(target)
      ? [`the HA rule ${rule.id} allows ${rule.nodes.length === 0 ? 'no node' : rule.nodes.join(', ')} only`]
      : [];
  const home = findHaService(sid, ha.services)?.node;
  const partners = ha.services
    .filter((service) => service.sid !== sid && rule.services.includes(service.sid) && isServiceRunning(service))
    .map((service) => ({ sid: service.sid, on: service.target ?? service.node }));
  if (rule.affinity === 'negative')
    return partners
      .filter(({ on }) => on === target)
      .map((partner) => `the HA rule ${rule.id} keeps it apart from ${partner.sid}, which runs on that node`);
  // Services that the affinity rule ties to this guest migrate along with it if they are on the same node, so they do not block the
  // migration.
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
