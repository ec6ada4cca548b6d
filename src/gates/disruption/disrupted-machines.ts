/** Resolves whom a step declares to disrupt (`model/plan/step-disruption.ts`) to the nodes, guests and other machines of this cluster. */
import { findMachineConfigByVmid } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { getNodeOrThrow, type ClusterState, type HaServiceFacts } from '../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod, evacuationRestartsGuest } from '../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, isBeingStartedByHa, mayGuestBeRunning, type GuestFacts, getHaServiceId } from '../../model/guests/guest.ts';
import { getHaFailbackNode, hasHaFailback } from '../../model/migration/ha-rules.ts';
import { toSelectableGuest } from '../../model/guest-selectors/selector.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Plan } from '../../model/plan/plan.ts';
import { isMachineStep, type CanaryStep, type MachineStep, type Step } from '../../model/plan/step.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { DisruptedMachine } from '../../model/run/disruption.ts';
import { listGuestsToStopForStorageOutage } from '../storage/storage-outage.ts';
import { getStepDisruption } from '../../model/plan/step-disruption.ts';
import { getDrainScope, isGuestInDrainScope, isShutdownDeferred } from '../../model/plan/drain-scope.ts';

/** Lists the machines that a step may interrupt: first the machine that the step works on, then the guests that it stops or restarts. */
export function listMachinesDisruptedByStep(
  step: Step,
  cluster: ClusterState,
  plan: Plan | undefined,
  config: Config,
): readonly DisruptedMachine[] {
  const { machine } = getStepDisruption(step);
  return [
    ...(machine === 'affected' || machine === 'down' ? describeStepMachine(step, cluster, config) : []),
    ...listGuestsDisruptedByStep(step, cluster, plan, config).map((guest) => toDisruptedGuest(guest, step.machine, config)),
  ];
}

/**
 * Lists the guests that a step stops or restarts, apart from the machine that it works on. A guest is listed only from the first step that
 * affects it, so that its hooks and silences do not start early: the upgrade can take a long time, and the node may need no reboot.
 */
export function listGuestsDisruptedByStep(
  step: Step,
  cluster: ClusterState,
  plan: Plan | undefined,
  config: Config,
): readonly GuestFacts[] {
  const { machine } = step;
  const getMethod = (guest: GuestFacts) => chooseEvacuationMethod(guest, cluster, config);
  const { guests } = getStepDisruption(step);
  if (guests === undefined) return [];
  switch (guests) {
    case 'all':
      return listRestartedGuests(machine, cluster, undefined, config);
    case 'ha-leaving':
      return listEvacuatedWithRestart(machine, cluster, undefined, config).filter((guest) => getMethod(guest) === 'ha-manager');
    case 'ha-returning': {
      // With `return_guests`, the run asks the HA manager to bring back a guest without failback.
      const returns = (guest: GuestFacts) => getMethod(guest) === 'ha-manager' && (config.return_guests || hasHaFailback(guest, cluster));
      // The HA manager also returns a guest that it moved against the guest's policy, for example one that started during maintenance.
      return listGuestsAwayFrom(machine, cluster, plan).filter(
        (guest) => guest.kind === 'lxc' && (returns(guest) || failsBackTo(machine, guest, cluster)),
      );
    }
    case 'evacuated': {
      // A guest on another node is listed because the plan moves it, whatever the drain's scope.
      const leaving = listEvacuatedWithRestart(machine, cluster, plan, config).filter(
        (guest) =>
          getMethod(guest) !== 'leave' && (guest.node !== machine || isGuestInDrainScope(guest, getDrainScope([step]), cluster, config)),
      );
      return step.kind === 'drain' && step.sparesStopped === true
        ? leaving.filter((guest) => !isShutdownDeferred(guest, step, cluster, config))
        : [...leaving, ...listStorageClients(machine, cluster, config)];
    }
    case 'canary':
      return findGuest((step as CanaryStep).canary.vmid, cluster);
    case 'dependants':
      return ((step as MachineStep).dependants ?? []).flatMap(({ vmid }) => findGuest(vmid, cluster));
    default:
      return guests satisfies never;
  }
}

/**
 * Describes a guest that is about to be interrupted, in the form that hooks and silences use.
 *
 * @param turn - The display name of the node or machine whose update interrupts the guest.
 */
export function toDisruptedGuest(guest: GuestFacts, turn: string, config: Pick<Config, 'machines'>): DisruptedMachine {
  const { name, ...facts } = toSelectableGuest(guest);
  const configKey = findMachineConfigByVmid(config, guest.vmid)?.[0];
  return {
    kind: 'guest',
    title: formatGuestTitle(guest),
    name,
    turn,
    guest: { ...facts, node: guest.node },
    ...omitUndefined({ configKey }),
  };
}

/**
 * Lists the guests that are restarted when this node is patched. This includes guests on other nodes that are moved to make room for this
 * node's guests, or whose disks this node serves.
 */
export function listRestartedGuests(node: string, cluster: ClusterState, plan: Plan | undefined, config: Config): readonly GuestFacts[] {
  return [...listEvacuatedWithRestart(node, cluster, plan, config), ...listStorageClients(node, cluster, config)];
}

function listEvacuatedWithRestart(node: string, cluster: ClusterState, plan: Plan | undefined, config: Config): readonly GuestFacts[] {
  const moved = new Set(plan?.nodePlans.find((nodePlan) => nodePlan.node === node)?.out?.map(({ vmid }) => vmid));
  return valueOrDefault(cluster.guests, [])
    .filter((guest) => mayGuestBeRunning(guest) && (guest.node === node || moved.has(guest.vmid)))
    .filter((guest) => evacuationRestartsGuest(chooseEvacuationMethod(guest, cluster, config), guest.kind));
}

function listStorageClients(node: string, cluster: ClusterState, config: Config): readonly GuestFacts[] {
  return listGuestsToStopForStorageOutage(getNodeOrThrow(cluster, node), cluster, config);
}

/** Lists the running guests that left the node according to the plan or to the HA manager, which also knows of unplanned moves. */
function listGuestsAwayFrom(node: string, cluster: ClusterState, plan: Plan | undefined): readonly GuestFacts[] {
  const planned = plan?.nodePlans.find((nodePlan) => nodePlan.node === node)?.guests ?? [];
  const hasLeft = (guest: GuestFacts) => planned.some(({ vmid }) => vmid === guest.vmid) || wasMovedByHaMaintenance(guest, node, cluster);
  const mayRun = (guest: GuestFacts) => mayGuestBeRunning(guest) || isBeingStartedByHa(guest);
  return valueOrDefault(cluster.guests, []).filter((guest) => guest.node !== node && mayRun(guest) && hasLeft(guest));
}

function wasMovedByHaMaintenance(guest: GuestFacts, node: string, cluster: ClusterState): boolean {
  return findService(guest, cluster)?.maintenanceNode === node;
}

function failsBackTo(node: string, guest: GuestFacts, cluster: ClusterState): boolean {
  const service = findService(guest, cluster);
  return service !== undefined && getHaFailbackNode(service) === node;
}

function findService(guest: GuestFacts, { ha }: ClusterState): HaServiceFacts | undefined {
  return ha.known && ha.value.kind === 'used' ? ha.value.services.find(({ sid }) => sid === getHaServiceId(guest)) : undefined;
}

function describeStepMachine(step: Step, cluster: ClusterState, config: Config): readonly DisruptedMachine[] {
  const { machine: title } = step;
  if (!isMachineStep(step)) return [{ kind: 'node', title, name: title, turn: title }];
  if (step.guest !== undefined) return findGuest(step.guest.vmid, cluster).map((guest) => toDisruptedGuest(guest, title, config));
  return [{ kind: 'machine', title, name: title, turn: title, configKey: step.device?.controller ?? title }];
}

function findGuest(vmid: number, cluster: ClusterState): readonly GuestFacts[] {
  return valueOrDefault(cluster.guests, []).filter((guest) => guest.vmid === vmid);
}
