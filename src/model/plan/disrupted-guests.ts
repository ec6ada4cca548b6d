/** Reads from a plan which guests it stops or restarts. */
import { evacuationNeedsTargetNode } from '../guest-policies/evacuation-method.ts';
import type { DisruptedGuest, GuestEvacuation, MachinePlan, NodePlan } from './plan.ts';
import { getStepKindWithoutStage } from './step.ts';

/**
 * Lists the guests that are stopped or restarted for this node or machine. A plan without that list covers only the guests that it
 * names elsewhere.
 */
export function listDisruptedGuests(turn: NodePlan | MachinePlan): readonly DisruptedGuest[] {
  if (turn.disrupts !== undefined) return turn.disrupts;
  if ('guests' in turn) return turn.guests.flatMap(toDisruptedGuests);
  const dependants = turn.steps.find(({ kind }) => getStepKindWithoutStage(kind) === 'shut-guests')?.dependants ?? [];
  return sortByVmid(dependants.map(({ vmid, title }) => ({ vmid, title, effect: 'stop' })));
}

function toDisruptedGuests({ vmid, title, method, restarts }: GuestEvacuation): readonly DisruptedGuest[] {
  if (method === 'block') return [];
  if (!evacuationNeedsTargetNode(method)) return [{ vmid, title, effect: 'stop' }];
  return restarts === true ? [{ vmid, title, effect: 'restart' }] : [];
}

/** Lists the disrupted guests that are not among the node's evacuated guests, such as those on other nodes that lose their storage. */
export function listAdditionalDisruptedGuests(nodePlan: NodePlan): readonly DisruptedGuest[] {
  return listDisruptedGuests(nodePlan).filter(({ vmid }) => !nodePlan.guests.some((guest) => guest.vmid === vmid));
}

/** A guest that may be stopped may also be restarted, but not the other way round. */
export function isDisruptionCovered({ vmid, effect }: DisruptedGuest, by: readonly DisruptedGuest[]): boolean {
  return by.some((other) => other.vmid === vmid && (other.effect === 'stop' || effect === 'restart'));
}

/** The cluster reports its guests in no fixed order, which must not change a plan's digest. */
export function sortByVmid(guests: readonly DisruptedGuest[]): readonly DisruptedGuest[] {
  return [...guests].sort((a, b) => a.vmid - b.vmid);
}

export function describeGuestDisruption({ title, effect }: DisruptedGuest): string {
  return `${effect === 'stop' ? 'shuts down' : 'restarts'} ${title}`;
}
