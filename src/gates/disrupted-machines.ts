/** Determines which nodes, guests and other machines a step may interrupt, for hooks and silences. Live migration is no interruption. */
import { findMachineConfigByVmid } from '../config/machine-settings.ts';
import type { Config } from '../config/schema.ts';
import { getNodeOrThrow, type ClusterState } from '../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod, evacuationRestartsGuest, isShutdownMethod } from '../model/guests/evacuation-method.ts';
import { formatGuestTitle, mayGuestBeRunning, type GuestFacts } from '../model/guests/guest.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { Plan } from '../model/plan/plan.ts';
import {
  getStepKindWithoutStage,
  isMachineStep,
  type MachineStep,
  type NodeStep,
  type NodeStepKind,
  type Step,
} from '../model/plan/step.ts';
import { valueOrDefault } from '../model/query-result.ts';
import type { DisruptedMachine } from '../model/run/disruption.ts';
import { listGuestsToStopForStorageOutage } from './storage-outage.ts';

/** These steps are only planned once it is certain that the node will reboot, or be handed over for manual maintenance. */
const rebootStepKinds: readonly NodeStepKind[] = ['protect', 'try-kernel', 'stop-guests', 'guard-on', 'reboot', 'manual'];
const disruptingNodeStepKinds: readonly NodeStepKind[] = ['maintenance-on', 'drain', 'upgrade', ...rebootStepKinds];

/**
 * Matches the steps that only refresh package lists or bring a machine back into service. Every other kind of step, including any added in
 * the future, is assumed to interrupt the machine.
 */
const harmlessMachineStepPattern = /^((.+-)?refresh|open|start|start-guests|prove|drop-snapshot)$/;

/** Lists the machines that a step may interrupt: first the machine that the step works on, then the guests that it stops or restarts. */
export function listMachinesDisruptedByStep(
  step: Step,
  cluster: ClusterState,
  plan: Plan | undefined,
  config: Config,
): readonly DisruptedMachine[] {
  if (isMachineStep(step)) return listMachineAndDependants(step, cluster, config);
  const { node } = step;
  const guests = listGuestsInterruptedByNodeStep(step, cluster, plan, config).map((guest) => toDisruptedGuest(guest, node, config));
  return disruptingNodeStepKinds.includes(step.kind) ? [{ kind: 'node', title: node, name: node, turn: node }, ...guests] : guests;
}

/**
 * Returns whether a step on a node may stop or restart guests. For such a step, the caller needs to know where each guest currently runs.
 */
export function mayInterruptNodeGuests(step: Step): boolean {
  return !isMachineStep(step) && ['maintenance-on', 'drain', 'maintenance-off', ...rebootStepKinds].includes(step.kind);
}

/**
 * Describes a guest that is about to be interrupted, in the form that hooks and silences use.
 *
 * @param turn - The display name of the node or machine whose update interrupts the guest.
 */
export function toDisruptedGuest(guest: GuestFacts, turn: string, config: Pick<Config, 'machines'>): DisruptedMachine {
  const { vmid, kind, node, name, tags } = guest;
  const configKey = findMachineConfigByVmid(config, vmid)?.[0];
  return { kind: 'guest', title: formatGuestTitle(guest), name, turn, guest: { vmid, kind, node, tags }, ...omitUndefined({ configKey }) };
}

/**
 * Lists the guests that are restarted when this node is patched. This includes guests on other nodes that are moved to make room for this
 * node's guests, or whose disks this node serves.
 */
export function listRestartedGuests(node: string, cluster: ClusterState, plan: Plan | undefined, config: Config): readonly GuestFacts[] {
  return [...listEvacuatedWithRestart(node, cluster, plan, config), ...listStorageClients(node, cluster, config)];
}

function listEvacuatedWithRestart(node: string, cluster: ClusterState, plan: Plan | undefined, config: Config): readonly GuestFacts[] {
  const moved = new Set(plan?.tracks.find((nodePlan) => nodePlan.node === node)?.out?.map(({ vmid }) => vmid));
  return valueOrDefault(cluster.guests, [])
    .filter((guest) => mayGuestBeRunning(guest) && (guest.node === node || moved.has(guest.vmid)))
    .filter((guest) => evacuationRestartsGuest(chooseEvacuationMethod(guest, cluster, config), guest.kind));
}

function listStorageClients(node: string, cluster: ClusterState, config: Config): readonly GuestFacts[] {
  return listGuestsToStopForStorageOutage(getNodeOrThrow(cluster, node), cluster, config);
}

/**
 * Lists the guests that a step on a node stops or restarts. A guest is listed only from the first step that affects it, so that its hooks
 * and silences do not start early: the upgrade can take a long time, and the node may turn out to need no reboot.
 */
function listGuestsInterruptedByNodeStep(
  step: NodeStep,
  cluster: ClusterState,
  plan: Plan | undefined,
  config: Config,
): readonly GuestFacts[] {
  const { node, kind } = step;
  const getMethod = (guest: GuestFacts) => chooseEvacuationMethod(guest, cluster, config);
  if (rebootStepKinds.includes(kind)) return listRestartedGuests(node, cluster, undefined, config);
  // The HA manager restarts containers as soon as maintenance mode begins, and again when it moves them back.
  if (kind === 'maintenance-on')
    return listEvacuatedWithRestart(node, cluster, undefined, config).filter((guest) => getMethod(guest) === 'ha-manager');
  if (kind === 'maintenance-off') {
    const evacuated = new Set(plan?.tracks.find((nodePlan) => nodePlan.node === node)?.guests.map(({ vmid }) => vmid));
    return valueOrDefault(cluster.guests, []).filter(
      (guest) =>
        evacuated.has(guest.vmid) &&
        guest.node !== node &&
        guest.kind === 'lxc' &&
        mayGuestBeRunning(guest) &&
        getMethod(guest) === 'ha-manager',
    );
  }
  if (kind !== 'drain') return [];
  const leaving = listEvacuatedWithRestart(node, cluster, plan, config).filter((guest) => getMethod(guest) !== 'leave');
  return step.sparesStopped === true
    ? leaving.filter((guest) => !isShutdownMethod(getMethod(guest)))
    : [...leaving, ...listStorageClients(node, cluster, config)];
}

function listMachineAndDependants(step: MachineStep, cluster: ClusterState, config: Config): readonly DisruptedMachine[] {
  const { node: title, guest, device, dependants = [] } = step;
  // Renewing a certificate or installing an exporter leaves the machine's services running.
  if (step.certificate !== undefined || step.exporter !== undefined) return [];
  if (harmlessMachineStepPattern.test(getStepKindWithoutStage(step.kind))) return [];
  const findGuests = (vmid: number) =>
    valueOrDefault(cluster.guests, [])
      .filter((facts) => facts.vmid === vmid)
      .map((facts) => toDisruptedGuest(facts, title, config));
  const own: readonly DisruptedMachine[] =
    guest === undefined
      ? [{ kind: 'machine', title, name: title, turn: title, configKey: device?.controller ?? title }]
      : findGuests(guest.vmid);
  return [...own, ...dependants.flatMap(({ vmid }) => findGuests(vmid))];
}
