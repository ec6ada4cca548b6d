/** Plans the steps that revert the run's temporary changes when the normal steps do not, for example when a run pauses or is cancelled. */
import {
  isChangeForNonNodeMachine,
  isReportedAsStopping,
  isStoppedForOfflineServer,
  type TemporaryGuestChange,
  type TemporaryChange,
  getChangedMachine,
} from '../../../../model/run/temporary-change.ts';
import { getPauseCodeProperties, type PauseCode } from '../../../../model/run/pause.ts';
import { buildNodeStepId, isMachineStep, hasStepRole, type Step, type StepKind } from '../../../../model/plan/step.ts';
import { listMovesOfGuest, type RunState, type StepState } from '../../../../engine/journal/run-state.ts';
import { findDrainedNode } from '../../../../engine/journal/drained-node.ts';
import type { Timeline } from '../../../../model/time/age.ts';
import { isTakenDownByRun } from '../../guest-decisions/guest-state.ts';
import type { StepRole } from '../../../../model/plan/machine-steps.ts';
import { hasWave, parseWaveName } from '../../../../engine/journal/turn-waves.ts';

/**
 * Plans what to revert when a run pauses.
 *
 * If the administrator pauses partway through a node, most temporary changes stay. The run only undoes what would do harm while it waits:
 * it starts stopped guests, disarms the alert for a node that does not return, and brings offline services back.
 */
export function planRevertStepsAtPause(state: RunState, code: PauseCode, isEnding: boolean, timeline: Timeline): readonly Step[] {
  // Someone may be working on a drained node, so its guests stay away, and load balancers must not move any guest onto it.
  if (findDrainedNode(state) !== undefined) return [];
  const temporaryChanges = listChangesToRevertAtPause(state, code, timeline);
  const managed = new Set(temporaryChanges.flatMap((change) => (change.kind === 'ha-stopped' ? [change.home] : [])));
  const isDown = (change: TemporaryChange) => 'vmid' in change || (keepsNodeInHaMaintenance(change) && managed.has(change.node));
  const waits = (change: TemporaryChange) =>
    ['guard', 'closed', 'ha-ignored', 'autostart-off'].includes(change.kind) || (!isEnding && isDown(change));
  // Stopped OSDs are always started again before the run pauses, unless their node is unreachable.
  const stoppedOsds =
    code === 'reboot.deadline' || code === 'host.silent' ? [] : state.temporaryChanges.filter(({ kind }) => kind === 'osds-stopped');
  return planStarts([...stoppedOsds, ...(code === 'asked' && isTurnInProgress(state) ? temporaryChanges.filter(waits) : temporaryChanges)]);
}

/**
 * Plans the start of the guests that have stopped while a rollback was paused, because the run before it had asked them to. A guest on the
 * node of the rollback would only have to stop again, and after the reboot the node's own return is next.
 */
export function planLateStartsAtResume({ rollback, temporaryChanges, steps }: RunState): readonly Step[] {
  if (rollback?.openShutdowns === undefined) return [];
  const hasRebooted = steps.get(buildNodeStepId(rollback.node, 'reboot'))?.status === 'done';
  const isElsewhere = (change: TemporaryChange) =>
    change.kind === 'guest-moved'
      ? change.to !== rollback.node && !(hasRebooted && change.home === rollback.node)
      : change.kind === 'guest-stopped' && change.onBehalfOf !== rollback.node && (change.on ?? change.home) !== rollback.node;
  return planStarts(temporaryChanges.filter((change) => isReportedAsStopping(change) && isElsewhere(change)));
}

/** Plans revert steps that leave running guests where they are. */
function planStarts(changes: readonly TemporaryChange[]): readonly Step[] {
  const vmids = listVmids(changes);
  return planRevertSteps(changes).map((step) => (step.kind === 'return' ? { ...step, vmids, onlyStarts: true } : step));
}

function listVmids(changes: readonly TemporaryChange[]): readonly number[] {
  return changes.flatMap((change) => ('vmid' in change ? [change.vmid] : []));
}

function isTurnInProgress({ waves, nodesDone }: RunState): boolean {
  const over = new Set(nodesDone.map(({ machine }) => machine));
  return waves
    .flatMap(({ wave }) => parseWaveName(wave) ?? [])
    .some(({ kind, machine }) => kind !== 'again' && kind !== 'undo' && !over.has(machine));
}

export function planRevertStepsForNode(node: string, temporaryChanges: readonly TemporaryChange[]): readonly Step[] {
  return planRevertSteps(
    temporaryChanges.filter((change) => (getChangedMachine(change) === node || isStoppedFor(change, node)) && !isBalancer(change)),
  );
}

function isStoppedFor(change: TemporaryChange, machine: string): boolean {
  return change.kind === 'guest-stopped' && change.onBehalfOf === machine;
}

/**
 * Plans a final attempt to revert the temporary changes that could not be reverted while their node was patched. The steps also finish any
 * guest move that was interrupted by a pause, if its source node no longer needs patching.
 */
export function planRemainingRevertSteps(state: RunState): readonly Step[] {
  const { temporaryChanges, guests } = state;
  const remaining = temporaryChanges.filter((change) => !isBalancer(change) && !belongsToOngoingTurn(change, state));
  const vmids = listVmids(remaining);
  const isAll = temporaryChanges.every((change) => isBalancer(change) || remaining.includes(change));
  const returns = planRevertSteps(remaining).map((step) => (step.kind === 'return' && !isAll ? { ...step, vmids } : step));
  const sourceNodes = new Set(guests.flatMap(({ end, from }) => (end === 'under-way' ? [from] : [])));
  const followed = [...sourceNodes]
    .filter((node) => !returns.some((step) => step.kind === 'return' && step.machine === node))
    .map((node): Step => ({
      id: buildRevertStepId(node, 'return'),
      kind: 'return',
      machine: node,
      why: 'a guest is still being moved off the node',
    }));
  return [...returns, ...followed];
}

/** Returns whether the change belongs to a machine that is itself being patched. Only that machine's own steps may touch it. */
function belongsToOngoingTurn(change: TemporaryChange, state: RunState): boolean {
  if (isChangeForNonNodeMachine(change) || protectsRestartingOsds(change, state.steps)) return true;
  return 'vmid' in change && isGuestBeingPatched(change, state);
}

/** A resumed run must not move such a guest: that would restart a container during its upgrade, or wait for the run's own lock. */
function isGuestBeingPatched({ title, vmid }: TemporaryGuestChange, { steps, waves, nodesDone }: RunState): boolean {
  const isBeingUndone = hasWave({ waves }, 'undo', title) && !nodesDone.some(({ machine }) => machine === title);
  return (
    isBeingUndone || [...steps.values()].some(({ status, step }) => status === 'in-flight' && 'guest' in step && step.guest?.vmid === vmid)
  );
}

/** Returns whether the change is the `noout` of OSDs whose restart has not completed. They may be down for as long as the run is paused. */
function protectsRestartingOsds(change: TemporaryChange, steps: RunState['steps']): boolean {
  if (change.kind !== 'noout') return false;
  return [...steps.values()].some(
    ({ status, step }) =>
      status === 'in-flight' && step.kind === 'restart-ceph' && step.machine === change.node && step.daemons[0].type === 'osd',
  );
}

/**
 * Selects the temporary changes that a pause reverts at once.
 *
 * Balancers and reboot guards are always reverted. HA maintenance and `noout` are only reverted before the node's packages start to change,
 * because afterwards they protect a half-patched or offline node. Stopped guests are started unless their node is in the middle of its
 * upgrade or reboot. The same goes for a server that was taken offline, and for the guests whose disks it stores. Running guests stay where
 * they are until the administrator decides.
 */
function listChangesToRevertAtPause(state: RunState, code: PauseCode, timeline: Timeline): readonly TemporaryChange[] {
  const { temporaryChanges, steps, nodesDone } = state;
  const changing = new Set(
    [...steps.values()].flatMap((stepState) => (keepsMachineOutOfService(stepState) ? [stepState.step.machine] : [])),
  );
  for (const { machine } of nodesDone) changing.delete(machine);
  // A rollback may have inherited the HA maintenance of its node, whose end would bring guests back to the bad version.
  const awaitingRollback = nodesDone.length === 0 ? state.rollback?.node : undefined;
  const stableNodes = listStableNodes(state);
  // If an HA guest must be started again, its node's HA maintenance is ended too, because the HA manager starts no services on a node in
  // maintenance.
  const managed = new Set(
    temporaryChanges.flatMap((change) => (change.kind === 'ha-stopped' && stableNodes.has(change.home) ? [change.home] : [])),
  );
  // A guest that has ignored its shutdown may have been stopped by hand since, as its pause advised. The next window can be weeks away.
  const mayBeDown = (change: TemporaryGuestChange): boolean =>
    isTakenDownByRun(change, { run: state, timeline }) ||
    // After its node's turn, no step would start a guest that stops late until the run ends.
    (isReportedAsStopping(change) &&
      nodesDone.some(({ machine, stage }) => stage === undefined && machine === getAwaitedMachine(change))) ||
    (code === 'window.closed' && (change.kind === 'guest-stopped' || listMovesOfGuest(state, change.vmid).at(-1)?.how === 'halt'));
  return temporaryChanges.filter(
    (change) =>
      (keepsNodeInHaMaintenance(change) && managed.has(change.node)) ||
      ('vmid' in change && mayBeDown(change) && stableNodes.has(getAwaitedMachine(change))) ||
      isBalancer(change) ||
      (change.kind === 'autostart-off' && code !== 'host.silent' && (stableNodes.has(change.node) || code === 'reboot.old-kernel')) ||
      change.kind === 'guard' ||
      // A container that was to restart gets its failover back. HA would disturb a rollback.
      (change.kind === 'ha-ignored' && !hasWave(state, 'undo', change.machine)) ||
      ((change.kind === 'ha-maintenance' || change.kind === 'noout' || change.kind === 'closed') &&
        !changing.has(getChangedMachine(change)) &&
        getChangedMachine(change) !== awaitingRollback &&
        !protectsRestartingOsds(change, steps)) ||
      ('vmid' in change && mayBeDown(change) && !changing.has(getAwaitedMachine(change))),
  );
}

/** The block of an LRM outlasts the request for maintenance if its node was offline when that was withdrawn. */
function keepsNodeInHaMaintenance(change: TemporaryChange): change is Extract<TemporaryChange, { kind: 'ha-maintenance' | 'lrm-blocked' }> {
  return change.kind === 'ha-maintenance' || change.kind === 'lrm-blocked';
}

/**
 * Returns the nodes that are neither upgrading nor rebooting. Guests that the run has stopped can safely be started again on these nodes.
 */
function listStableNodes(state: RunState): ReadonlySet<string> {
  const steps = [...state.steps.values()].filter(({ step }) => !isMachineStep(step));
  const busy = steps.filter(
    ({ step, status }) => /^(upgrade|reboot)$/.test(step.kind) && status === 'in-flight' && !wasRebootRefused(step, state),
  );
  return new Set(steps.map(({ step }) => step.machine).filter((node) => busy.every(({ step }) => step.machine !== node)));
}

/** Returns whether the reboot was held back before it was requested, or refused by the node. */
function wasRebootRefused({ id, kind }: Step, { paused }: RunState): boolean {
  if (kind !== 'reboot' || paused?.step !== id) return false;
  return ['reboot.refused', 'window.closed', 'asked'].includes(paused.code) || getPauseCodeProperties(paused.code).gate === true;
}

/** Returns the machine that has to be back before the guest can start again. */
function getAwaitedMachine(change: TemporaryGuestChange): string {
  return (change.kind === 'guest-stopped' ? change.onBehalfOf : undefined) ?? change.home;
}

/**
 * Returns whether the temporary change suspended a load balancer. Such a change lasts for the whole run, so it is not reverted together
 * with the changes for any single node.
 */
function isBalancer({ kind }: TemporaryChange): boolean {
  return kind === 'proxlb' || kind === 'rebalance';
}

/** A rollback begins with `reject`. From then on, no guest may return to its node before that is verified. */
const mutatingNodeStepKinds: readonly StepKind[] = ['reject', 'upgrade', 'protect', 'reboot'];
const mutatingRoles: readonly StepRole[] = ['package-upgrade', 'update-command', 'settings', 'restart'];

/** A node stays out of service until its turn is over. Any other machine can serve between two steps, unless it is being rolled back. */
function keepsMachineOutOfService({ step, status }: StepState): boolean {
  if (!isMachineStep(step)) return status !== 'waiting' && mutatingNodeStepKinds.includes(step.kind);
  return hasStepRole(step, 'rollback') ? status !== 'done' : status === 'in-flight' && hasStepRole(step, ...mutatingRoles);
}

/**
 * Revert steps get IDs that differ from the node's regular steps. Otherwise a resumed run would consider the regular step of the same kind
 * already done.
 */
function buildRevertStepId(node: string, kind: StepKind | 'start-guests'): string {
  return `put-back/${node}/${kind}`;
}

/** Plans the steps that revert the given temporary changes. Guests return after their node has left HA maintenance, and start after the server that stores their disks is back online. */
export function planRevertSteps(temporaryChanges: readonly TemporaryChange[]): readonly Step[] {
  const why = 'undoing a temporary change';
  const awaitingServer = temporaryChanges.filter((change) => isStoppedForOfflineServer(change, temporaryChanges));
  // A server that may still shut down can do so during the minutes in which the run tries to bring it back online.
  const offline = temporaryChanges.flatMap((change) => (change.kind === 'closed' ? [change.machine] : []));
  const stoppingServers = temporaryChanges.filter(
    (change) => 'vmid' in change && isReportedAsStopping(change) && offline.includes(change.title),
  );
  const nodes = (kind: TemporaryChange['kind'], among = temporaryChanges.filter((change) => !awaitingServer.includes(change))) => [
    ...new Set(among.filter((change) => change.kind === kind).map(getChangedMachine)),
  ];
  const guests = ['guest-moved', 'guest-stopped', 'guest-left', 'ha-stopped', 'ha-moved'] as const;
  // Nodes that serve storage to stopped guests, or host a guest that does, are handled first, because nothing starts without its storage.
  const listMachines = (node: string) => [
    node,
    ...temporaryChanges.flatMap((change) => ('vmid' in change && change.home === node ? [change.title] : [])),
  ];
  const servesStorage = (node: string) =>
    Number(listMachines(node).some((machine) => temporaryChanges.some((change) => isStoppedFor(change, machine))));
  const homes = [...new Set(guests.flatMap((kind) => nodes(kind)))].sort((one, other) => servesStorage(other) - servesStorage(one));
  const awaited = [...new Set(temporaryChanges.flatMap((change) => (change.kind === 'guard' ? [change.awaited] : [])))];
  return [
    ...awaited.map((node): Step => ({
      id: buildRevertStepId(node, 'guard-off'),
      kind: 'guard-off',
      machine: node,
      why: 'the other nodes no longer need to watch for this node to come back from a reboot',
    })),
    ...nodes('osds-stopped').map((node): Step => ({ id: buildRevertStepId(node, 'start-osds'), kind: 'start-osds', machine: node, why })),
    ...nodes('kernel-trial').map((node): Step => ({ id: buildRevertStepId(node, 'keep-kernel'), kind: 'keep-kernel', machine: node, why })),
    ...nodes('noout').map((node): Step => ({ id: buildRevertStepId(node, 'protect-off'), kind: 'protect-off', machine: node, why })),
    ...[...new Set([...nodes('ha-maintenance'), ...nodes('lrm-blocked')])].map((node): Step => ({
      id: buildRevertStepId(node, 'maintenance-off'),
      kind: 'maintenance-off',
      machine: node,
      why,
    })),
    ...homes.map((node): Step => ({ id: buildRevertStepId(node, 'return'), kind: 'return', machine: node, why })),
    ...temporaryChanges.flatMap((change) => (change.kind === 'closed' ? [change.back] : [])),
    // A node may have a return step already, for example to start the server itself.
    ...nodes('guest-stopped', [...stoppingServers, ...awaitingServer]).map((node): Step => {
      return { id: buildRevertStepId(node, homes.includes(node) ? 'start-guests' : 'return'), kind: 'return', machine: node, why };
    }),
    // HA adopts a running guest where it is, but might move a stopped one.
    ...temporaryChanges.flatMap((change) => (change.kind === 'ha-ignored' ? [change.back] : [])),
    ...nodes('autostart-off').map((node): Step => ({
      id: buildRevertStepId(node, 'autostart-on'),
      kind: 'autostart-on',
      machine: node,
      why,
    })),
    ...nodes('proxlb').map((node): Step => ({ id: buildRevertStepId(node, 'balancer-on'), kind: 'balancer-on', machine: node, why })),
    ...nodes('rebalance').map((node): Step => {
      return { id: buildRevertStepId('cluster', 'balancer-on'), kind: 'balancer-on', balancer: 'ha-manager', machine: node, why };
    }),
  ];
}
