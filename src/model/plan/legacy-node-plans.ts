/**
 * Releases up to 0.6.0 drained a node for an update of the HA services, and those up to 0.5.0 did not order the nodes by version. This
 * translates such a plan, so that its approval still covers the plan that is made for the same cluster now.
 */
import { omitUndefined } from '../omit-undefined.ts';
import type { PlannedHook } from '../hooks/hook.ts';
import { listDisruptedGuests } from './disrupted-guests.ts';
import { getDrainScope, listGuestDisruptingUpgrades } from './drain-scope.ts';
import type { NodePlan, Plan } from './plan.ts';
import type { Step } from './step.ts';

const drainStepKinds: readonly Step['kind'][] = ['maintenance-on', 'drain', 'maintenance-off', 'return'];

/** Only removes work from the approved plan and changes its order. The caller must still compare the result with the current plan. */
export function translateLegacyNodePlans(approved: Plan, current: Plan): Plan {
  const nodePlans = approved.nodePlans.map((before) => {
    const now = current.nodePlans.find(({ node }) => node === before.node);
    return now !== undefined && wasEmptiedForHaServices(before, now) ? narrowDrain(before, now) : before;
  });
  const narrowed = approved.nodePlans.filter((before) => !nodePlans.includes(before));
  if (narrowed.length === 0 && (isOrderedByVersions(approved) || !isOrderedByVersions(current))) return approved;
  // A narrower drain changes the order too, because the nodes with the least memory to migrate come first.
  const getPosition = ({ node }: NodePlan): number => current.nodePlans.findIndex((other) => other.node === node);
  const spared = new Set(narrowed.flatMap(listDisruptedGuests).map(({ title }) => title));
  for (const { title } of [...current.nodePlans, ...(current.machines ?? [])].flatMap(listDisruptedGuests)) spared.delete(title);
  return {
    ...approved,
    nodePlans: [...nodePlans].sort((a, b) => getPosition(a) - getPosition(b)),
    hooks: (approved.hooks ?? []).flatMap((hook) => withoutSparedGuests(hook, spared, current)),
  };
}

function isOrderedByVersions({ nodePlans }: Plan): boolean {
  return nodePlans.some(({ afterNodes }) => afterNodes !== undefined);
}

/** A drain that protects guests from the upgrade, or that the configuration asked for, is part of what was approved. */
function wasEmptiedForHaServices(before: NodePlan, now: NodePlan): boolean {
  const needsFullDrain = ({ set, steps }: NodePlan): boolean =>
    listGuestDisruptingUpgrades(set).length > 0 ||
    steps.some(({ kind, why }) => kind === 'reboot' || kind === 'manual' || (kind === 'drain' && why === 'drain: always'));
  return (
    getDrainScope(before.steps) !== 'none' &&
    ![getDrainScope(before.steps), 'all'].includes(getDrainScope(now.steps)) &&
    !needsFullDrain(before) &&
    !needsFullDrain(now)
  );
}

/** If a drain remains, the guests that the HA manager moves are kept, so the plans differ if one of them would now stay on the node. */
function narrowDrain(before: NodePlan, now: NodePlan): NodePlan {
  const steps = now.drained
    ? before.steps.map((step): Step => (step.kind === 'drain' ? { ...step, onlyHa: true } : step))
    : before.steps.filter(({ kind }) => !drainStepKinds.includes(kind));
  const guests = before.guests.filter(
    ({ vmid, method }) => (now.drained && method === 'ha-manager') || now.guests.some((guest) => guest.vmid === vmid),
  );
  const disrupts = before.disrupts?.filter(({ vmid }) => listDisruptedGuests(now).some((guest) => guest.vmid === vmid));
  return { ...before, steps, drained: now.drained, guests, ...omitUndefined({ disrupts }) };
}

/** A spared guest keeps its hook if the plan patches that guest too. */
function withoutSparedGuests(hook: PlannedHook, spared: ReadonlySet<string>, { machines = [] }: Plan): readonly PlannedHook[] {
  const subjects = hook.subjects.filter((title) => !spared.has(title) || machines.some(({ node }) => node === title));
  return subjects.length === 0 ? [] : [{ ...hook, subjects }];
}
