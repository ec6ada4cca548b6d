/** Works out which nodes and guests a plan or a run affects. */
import type { GuestKind } from '../../model/guests/guest.ts';
import type { MachinePlan, Plan } from '../../model/plan/plan.ts';
import { listPlannedInterruptions } from '../../model/plan/planned-interruptions.ts';
import { findPlannedBackup } from '../../model/plan/protection.ts';
import { shouldReplanWithNewPackages, type RunState } from '../../engine/journal/run-state.ts';

interface PatchedGuest {
  readonly kind: GuestKind;
  readonly vmid: number;
  readonly isBackedUp?: true;
}

/**
 * The nodes and guests on which an action needs privileges. The value `cluster` means all of them, and is used whenever the action's effect
 * cannot be narrowed down.
 */
export type PermissionScope =
  | 'cluster'
  | {
      readonly nodes: readonly string[];
      /** Guests that are migrated, shut down, restarted or started. */
      readonly guests: readonly number[];
      readonly patchedGuests: readonly PatchedGuest[];
    };

export function getPlanPermissionScope(plan: Plan | undefined): PermissionScope {
  if (plan === undefined) return 'cluster';
  const { nodePlans, machines = [] } = plan;
  const patchedGuests = machines.flatMap((machine): readonly PatchedGuest[] => {
    const guest = findGuestOfMachinePlan(machine);
    return guest === undefined ? [] : [findPlannedBackup(machine) === undefined ? guest : { ...guest, isBackedUp: true }];
  });
  // Backup servers, network devices and certificates have no ACL path in Proxmox VE, and the whole cluster may depend on them.
  if (patchedGuests.length < machines.length) return 'cluster';
  // An empty plan is treated as cluster-wide, because an empty scope would let any account start or approve it.
  if (nodePlans.length === 0 && machines.length === 0) return 'cluster';
  const moved = nodePlans.flatMap(({ guests, out = [], back = [] }) => [...guests, ...out, ...back]);
  const disrupted = listPlannedInterruptions(plan).flatMap(({ vmid }) => vmid ?? []);
  return {
    nodes: nodePlans.map(({ node }) => node),
    guests: [...new Set([...moved.map(({ vmid }) => vmid), ...disrupted])],
    patchedGuests,
  };
}

interface KnownMachines {
  readonly nodes: ReadonlyMap<string, unknown>;
  readonly guests: ReadonlyMap<number, unknown>;
}

/**
 * Returns the scope of an action on one machine. Starting a run for it needs the scope of its plan, which may be wider.
 *
 * Commands also take other spellings, such as `node:PVE1`, so a target that is not exactly a node or a guest may mean any machine.
 */
export function getTargetPermissionScope(target: string, { nodes, guests }: KnownMachines): PermissionScope {
  if (/^\d+$/.test(target)) return guests.has(Number(target)) ? { nodes: [], guests: [Number(target)], patchedGuests: [] } : 'cluster';
  const node = [...nodes.keys()].find((name) => target === `node:${name}`);
  return node === undefined ? 'cluster' : { nodes: [node], guests: [], patchedGuests: [] };
}

/** Returns the scope of the run's plan plus any other guest that the run has touched, such as one that was moved to free capacity. */
export function getRunPermissionScope(
  state: Pick<RunState, 'plan' | 'paused' | 'approved' | 'temporaryChanges' | 'guests'> | undefined,
): PermissionScope {
  // The scope is the whole cluster if the run will make a new plan when it resumes, as it does after waiting for the next maintenance
  // window.
  if (state === undefined || shouldReplanWithNewPackages(state)) return 'cluster';
  // A plan without that list does not say which guests on other nodes the run will shut down.
  if (state.plan?.nodePlans.some(({ disrupts }) => disrupts === undefined) === true) return 'cluster';
  const planned = getPlanPermissionScope(state.plan);
  if (planned === 'cluster') return planned;
  const touched = [...state.guests, ...state.temporaryChanges].flatMap((item) => ('vmid' in item ? item.vmid : []));
  return { ...planned, guests: [...planned.guests, ...touched, ...(state.paused?.guestsDown ?? [])] };
}

/** Returns the type and VMID of a planned machine if it is a guest, and `undefined` otherwise. */
export function findGuestOfMachinePlan({ steps }: MachinePlan): PatchedGuest | undefined {
  return steps.find(({ guest }) => guest !== undefined)?.guest;
}
