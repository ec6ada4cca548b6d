/**
 * Finds out where the copy of a cluster would mislead: in a finding, in the plan, or in a dependency that the run has to respect.
 *
 * If anything differs, a broken invariant is not held against the plan. A new fact that a check or the planner uses needs a place in
 * `cluster-copy/`, and the agreement property `faithful-copy` fails until it has one.
 */
import {
  listStoragesProvidedByMachine,
  listStoragesUsedByGuest,
  guestToMachineIdentity,
  providesQuorumVote,
} from '../../src/gates/disruption/dependencies.ts';
import { listNodeConnectionsThroughGuest } from '../../src/gates/disruption/routers.ts';
import type { ClusterState } from '../../src/model/cluster/cluster-state.ts';
import { formatGuestTitle } from '../../src/model/guests/guest.ts';
import { getPackageSpec } from '../../src/model/packages/package-set.ts';
import { type Plan, listPlannedTurns, type PlannedTurn, getTurnMachine } from '../../src/model/plan/plan.ts';
import { describeProtection } from '../../src/model/plan/protection.ts';
import { getFastRebootMethod } from '../../src/model/plan/step.ts';
import { valueOrDefault } from '../../src/model/query-result.ts';
import type { DiscoveryWithPlan } from './compare-plans.ts';

type Compared = Pick<DiscoveryWithPlan, 'cluster' | 'findings' | 'plan'>;

/** Returns one sentence for each statement that is true of only one of the two. */
export function listCopyDifferences(real: Compared, copy: Compared): readonly string[] {
  const [ofCluster, ofCopy] = [listStatements(real), listStatements(copy)];
  return [
    ...[...ofCluster].filter((text) => !ofCopy.has(text)).map((text) => `only on the cluster: ${text}`),
    ...[...ofCopy].filter((text) => !ofCluster.has(text)).map((text) => `only in the copy: ${text}`),
  ];
}

/** Lists the informational findings that the copy lacks. They decide nothing, so they are no differences. */
export function listUncopiedRemarks(real: Compared, copy: Compared): readonly string[] {
  const copied = new Set(copy.findings.map(({ headline }) => headline));
  return real.findings.filter(({ severity, headline }) => severity === 'info' && !copied.has(headline)).map(({ headline }) => headline);
}

function listStatements({ cluster, findings, plan }: Compared): ReadonlySet<string> {
  return new Set([
    ...findings.filter(({ severity }) => severity !== 'info').map(({ subject, headline }) => `${subject}: ${headline}`),
    ...listDependencies(cluster),
    ...listPlanStatements(plan),
  ]);
}

/** These decide what a run waits for and in which order it stops guests, which its plan does not show. */
function listDependencies(cluster: ClusterState): readonly string[] {
  const guests = valueOrDefault(cluster.guests, []);
  const nameServers = cluster.nameServers === undefined ? [] : valueOrDefault(cluster.nameServers, []);
  return guests.flatMap((guest) => {
    const identity = guestToMachineIdentity(guest);
    return [
      ...listStoragesUsedByGuest(guest, cluster).map((storage) => `needs storage ${storage}`),
      ...listStoragesProvidedByMachine(identity, cluster).map((storage) => `provides storage ${storage}`),
      ...(providesQuorumVote(identity, cluster) ? ['provides the vote of the quorum device'] : []),
      ...(listNodeConnectionsThroughGuest(guest.vmid, cluster).length > 0 ? ['routes between nodes'] : []),
      ...(nameServers.some(({ vmid }) => vmid === guest.vmid) ? ['is a name server'] : []),
    ].map((text) => `${formatGuestTitle(guest)} ${text}`);
  });
}

function listPlanStatements({ nodePlans, machines = [], skippedMachines }: Plan): readonly string[] {
  const listOrder = (what: string, turns: readonly PlannedTurn[]): readonly string[] =>
    turns.length === 0 ? [] : [`the order of the ${what} is ${turns.map(getTurnMachine).join(', ')}`];
  return [
    ...listOrder('nodes', nodePlans),
    ...listOrder('other machines', machines),
    ...listPlannedTurns({ machines, nodePlans }).flatMap(listTurnStatements),
    ...nodePlans.flatMap(({ node, guests, out = [] }) => [
      ...guests.map(({ title, method }) => `${title} leaves ${node} by the method ${method}`),
      ...out.map(({ title, from, to }) => `${title} moves from ${from} to ${to} for ${node}`),
    ]),
    ...machines.flatMap(({ machine, beforeNodes }) => (beforeNodes === true ? [`${machine} is patched before the nodes`] : [])),
    ...machines.flatMap((turn) => describeProtection(turn).map((text) => `${turn.machine}: ${text}`)),
    ...skippedMachines.map(({ subject }) => `${subject} is skipped`),
  ];
}

function listTurnStatements(turn: PlannedTurn): readonly string[] {
  const [node, { steps, set, disrupts = [] }] = [getTurnMachine(turn), turn];
  const kinds = steps.map((step) => [step.kind, getFastRebootMethod(step) ?? []].flat().join(' '));
  return [
    `the steps of ${node} are ${kinds.join(', ')}`,
    ...(set?.changes ?? []).map((change) => `${node} gets ${getPackageSpec(change)}`),
    ...disrupts.map(({ title, effect }) => `${title} is ${effect === 'stop' ? 'stopped' : 'restarted'} for ${node}`),
  ];
}
