/**
 * The plan of the pve stage: which nodes, in which order, with which steps. Pure. The order is fixed here; where a guest
 * goes is decided late, and whether a node reboots is decided anew after its upgrade.
 */
import { compareNames } from '../../../model/text/compare-names.ts';
import type { Config } from '../../../config/schema.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { formatHoldSummary } from '../../../model/cluster/hold.ts';
import type { NodeFacts } from '../../../model/cluster/node.ts';
import { isEmptyPackageSet, type PackageSet } from '../../../model/packages/package-set.ts';
import {
  nodeUpToDateReason,
  type GuestEvacuation,
  type SkippedMachine,
  type Plan,
  type SkipReason,
  type NodePlan,
} from '../../../model/plan/plan.ts';
import { needsTargetNode, isShutdownMethod, methodRestartsGuest, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { addGuestMovesToPlans } from './guest-moves.ts';
import { listDisruptivePackages } from './reboot-reasons.ts';
import { getHostFacts, listActiveGuests, isHaInUse } from '../discovery/node-selectors.ts';
import { planStepsAfterUpgrade, planStepsThroughUpgrade } from './node-steps.ts';
import { describeEarlyShutdown, scheduleGuestShutdown } from './guest-shutdown.ts';
import { findRebootBlocker, listPlannedRebootReasons } from './reboot-decision.ts';

/** @param only the nodes a person asked for; empty means all */
export function buildClusterPlan(snapshot: ClusterState, config: Config, only: readonly string[]): Plan {
  const tracks: NodePlan[] = [];
  const left: SkippedMachine[] = [];
  for (const node of snapshot.nodes) {
    const why = findNodeSkipReason(node, config, only);
    if (why !== undefined) left.push({ subject: node.name, ...why });
    else {
      const track = buildNodePlan(node.name, snapshot, config);
      if (track.kind === 'left') left.push({ subject: node.name, ...track.reason });
      else tracks.push(track.track);
    }
  }
  return { takenAtMs: snapshot.takenAtMs, ...addGuestMovesToPlans(sortNodePlans(tracks, snapshot.ownNode), snapshot, config), left };
}

/** Nodes that a person keeps out of the run: they are neither refreshed nor patched. @returns the reason, or nothing */
export function findNodeSkipReason(node: NodeFacts, config: Config, only: readonly string[]): SkipReason | undefined {
  if (config.excluded_nodes.includes(node.name))
    return { why: 'excluded by excluded_nodes', lift: `take ${node.name} out of excluded_nodes` };
  if (only.length > 0 && !only.includes(node.name))
    return { why: 'not among the nodes asked for', lift: `ask for it: --node ${node.name}` };
  if (!node.host.answered) return { why: `does not answer: ${node.host.why}`, lift: fixAndRecheck };
  const { hold } = node.host.facts;
  if (hold.known && hold.value !== 'none') {
    const words = formatHoldSummary(hold.value.text);
    return {
      why: `held by ${hold.value.path}${words === '' ? '' : `: ${words}`}`,
      lift: `proxroll unhold ${node.name}, or remove that file`,
    };
  }
  return undefined;
}

const fixAndRecheck = 'fix that, then: proxroll check';

export type NodePlanResult = { readonly kind: 'track'; readonly track: NodePlan } | { readonly kind: 'left'; readonly reason: SkipReason };

/** One node as it is now. @throws when the node did not answer; `findNodeSkipReason` has said so before */
export function buildNodePlan(name: string, snapshot: ClusterState, config: Config): NodePlanResult {
  const facts = getHostFacts(snapshot, name);
  if (!facts.pending.known)
    return { kind: 'left', reason: { why: `what would be installed is unknown: ${facts.pending.why}`, lift: fixAndRecheck } };
  const set = facts.pending.value;
  const foreseen = listPlannedRebootReasons(facts, set, config);
  if (isEmptyPackageSet(set) && foreseen.length === 0) return { kind: 'left', reason: { why: nodeUpToDateReason } };
  const stuck = foreseen.length === 0 ? undefined : findRebootBlocker(name, snapshot, config);
  const reboots = foreseen.length > 0 && stuck === undefined;
  if (isEmptyPackageSet(set) && !reboots)
    return { kind: 'left', reason: { why: `a reboot is due (${foreseen.join('; ')}) but ${stuck ?? ''}`, lift: fixAndRecheck } };
  const drained = needsDrain(set, reboots, snapshot, config);
  const planned = [
    ...planStepsThroughUpgrade(name, snapshot, config, set, drained, reboots ? foreseen : []),
    ...planStepsAfterUpgrade(name, snapshot, reboots ? foreseen : [], drained ? 'yes' : 'no', config, undefined, set),
  ];
  const steps = scheduleGuestShutdown(planned, name, set, snapshot, config);
  const running = listActiveGuests(snapshot, name).map((guest) => planGuestEvacuation(guest, snapshot, config));
  // Guests that are shut down only for a reboot run on where there is none.
  const spared = !reboots && steps.some((step) => step.kind === 'drain' && step.sparesStopped === true);
  return {
    kind: 'track',
    track: {
      node: name,
      steps,
      set,
      rebootReasons: reboots ? foreseen : [],
      drained,
      guests: drained ? running.filter(({ way }) => !spared || !isShutdownMethod(way)) : [],
      ...buildNote(
        name,
        snapshot,
        stuck === undefined ? undefined : `a reboot will be due (${foreseen.join('; ')}) and is left, because ${stuck}`,
        describeEarlyShutdown(planned, name, set, snapshot, config),
      ),
    },
  };
}

/** Whether the node is emptied before its packages change. */
function needsDrain(set: PackageSet, reboots: boolean, snapshot: ClusterState, config: Config): boolean {
  if (reboots) return config.drain !== 'when-rebooting' || isEmptyPackageSet(set);
  if (snapshot.membership.kind === 'lone') return false;
  if (config.drain === 'always') return true;
  return config.drain === 'auto' && listDisruptivePackages(set, isHaInUse(snapshot)).length > 0;
}

function planGuestEvacuation(guest: GuestFacts, snapshot: ClusterState, config: Config): GuestEvacuation {
  const { vmid, kind, memoryBytes } = guest;
  const way = chooseEvacuationMethod(guest, snapshot, config);
  return {
    vmid,
    title: formatGuestTitle(guest),
    way,
    ...(needsTargetNode(way) && methodRestartsGuest(way, kind) ? { restarts: true } : {}),
    ...(memoryBytes.known ? { memoryBytes: memoryBytes.value } : {}),
  };
}

/** Least memory to move first; the own node last, once all it relies on is known to work. */
function sortNodePlans(tracks: readonly NodePlan[], ownNode: string): readonly NodePlan[] {
  const moved = (track: NodePlan) =>
    track.guests.reduce((sum, guest) => sum + (needsTargetNode(guest.way) ? (guest.memoryBytes ?? 0) : 0), 0);
  const late = (track: NodePlan) => (track.node === ownNode ? 1 : 0);
  return [...tracks].sort((a, b) => late(a) - late(b) || moved(a) - moved(b) || compareNames(a.node, b.node));
}

function buildNote(name: string, snapshot: ClusterState, ...more: readonly (string | undefined)[]): { readonly note?: string } {
  const notes = [
    ...(name === snapshot.ownNode && snapshot.nodes.length > 1 ? ['last, because proxroll runs here'] : []),
    ...more.flatMap((note) => note ?? []),
  ];
  return notes.length === 0 ? {} : { note: notes.join('; ') };
}
