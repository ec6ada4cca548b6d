/**
 * Moves servers in HA containers, and HA guests that must avoid some nodes, off a node before its HA maintenance begins.
 * The HA manager does not bring such a guest back by itself, so
 * the return step chooses the moment, once the disruption gate agrees.
 */
import { requestHaServiceMigration } from '../../../clients/proxmox/ha-manager.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { confirmStepAllowed } from '../../../engine/disruptions/step-permission.ts';
import { StepNotAllowedError, wrapQueryErrorAsStepNotStarted } from '../../../engine/errors/transient-errors.ts';
import { waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import { listNameServersAtRiskInHaMaintenance, isNameServer } from '../../../gates/disruption/name-servers.ts';
import { listWorsenedNodes } from '../../../gates/node-health/open-damage.ts';
import { listKernelRecords } from '../../../model/kernels/update-trials.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, getHaServiceId, isKnownToBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { hasHaFailback, listTargetsBeforeHaMaintenance } from '../../../model/migration/ha-rules.ts';
import type { EnableHaMaintenanceStep } from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { listHaServices } from '../discovery/guests/ha-settled.ts';
import { isGuestUp } from '../discovery/guests/live-guests.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { chooseMigrationTarget } from '../placement/eligible-targets.ts';
import { listGuestsDisruptedByStep } from '../../../gates/disruption/disrupted-machines.ts';
import { servesBackupsOrFiles } from '../discovery/dependencies.ts';
import { findGuestChange } from '../guest-decisions/guest-state.ts';
import { findPlannedTargetNode } from '../guest-decisions/reserved-capacity.ts';
import { chooseEvacuationMethod } from '../../../model/guest-policies/evacuation-method.ts';
import { listRefusingHaTargets, listSuitableHaTargets } from '../../../model/migration/ha-version-targets.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { listActiveGuests } from '../discovery/nodes/node-selectors.ts';
import { rich } from '../../../model/text/rich-text.ts';

/** The HA manager reads its queue every ten seconds, and silently drops a request that it cannot carry out. */
const pickupTimeoutMs = 60_000;

/** A move includes the container's shutdown. If it fails for a lost link, the restart comes only once the node has rejoined. */
const moveTimeoutMs = 4 * 60_000;

/**
 * Moves a name server that maintenance would restart while the other one is down, and waits until it has left. If the move failed during
 * maintenance, the HA manager would move the guest again, and bring it back when maintenance ends.
 */
export async function moveNameServerBeforeHaMaintenance(step: EnableHaMaintenanceStep, context: RunContext): Promise<void> {
  const { machine: node } = step;
  if (context.getClusterState().nameServers === undefined) return;
  const findDueMove = async () => {
    await waitForMovesToEnd(node, context);
    const { cluster } = await refreshClusterState(context);
    const atRisk = listNameServersAtRiskInHaMaintenance(node, cluster, context.runtime.config);
    if (atRisk.some((guest) => hasBegunToLeave(guest, cluster))) return undefined;
    const movable = atRisk.filter((guest) => listTargetsBeforeHaMaintenance(guest, cluster).length > 0);
    const [due] = movable.flatMap((guest) => chooseTarget(guest, cluster, context).map((target) => ({ guest, target, cluster })));
    // For some seconds after the local node's boot, the other nodes' memory and storages are unknown.
    if (due === undefined && movable.length > 0)
      throw new StepNotAllowedError(`a name server must leave first, and no node can take ${movable.map(formatGuestTitle).join(' or ')}`);
    return due;
  };
  const move = await findDueMove();
  if (move === undefined) return;
  if (!(await moveAhead(move.guest, move.target, move.cluster, step, context)))
    throw new StepNotAllowedError(
      `the name server ${formatGuestTitle(move.guest)} must leave first, and its move to ${move.target} has not begun`,
    );
  if ((await findDueMove()) !== undefined) {
    const headline = `the HA manager did not move ${formatGuestTitle(move.guest)} from ${node} to ${move.target}`;
    await countFailedMove(
      move.guest,
      new PauseError('drain.refused', {
        headline,
        evidence: 'it is a name server, and HA maintenance would take it down together with the other one',
        advice: (retry) => rich`fix the cause that the Proxmox VE task log shows, or move one of the name servers yourself; then: ${retry}`,
      }),
      context,
    );
    throw new StepNotAllowedError(headline);
  }
}

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** The VMID for each move ahead of HA maintenance that has failed in this process. */
    failedMovesAhead?: number[];
    /** The moves ahead of HA maintenance that this process has requested. The journal has only those of guests that return to the node. */
    movesAheadOfHaMaintenance?: { readonly vmid: number; readonly home: string }[];
  }
}

/** @throws `pause` once the guest has no attempt left. */
export async function countFailedMove({ vmid, node }: GuestFacts, pause: PauseError, context: RunContext): Promise<void> {
  const failures = (context.perRun.failedMovesAhead ??= []);
  failures.push(vmid);
  if (failures.filter((failed) => failed === vmid).length < context.runtime.config.attempts.guest) return;
  const change = findGuestChange(context.state(), vmid);
  if (change?.kind === 'ha-moved' && change.home === node)
    await context.record({ type: 'change.reverted', change, detail: 'it was not moved' });
  throw pause;
}

/**
 * Moves the backup and file servers. The HA manager would restart them when the maintenance ends, so a server that is in use by then would
 * keep the whole node in maintenance.
 */
export async function moveStorageServersBeforeHaMaintenance(step: EnableHaMaintenanceStep, context: RunContext): Promise<void> {
  const { config } = context.runtime;
  const listServers = (cluster: ClusterState) =>
    listGuestsDisruptedByStep(step, cluster, undefined, config).filter(
      (guest) => servesBackupsOrFiles(guest, cluster, config) && !isNameServer(guest, cluster) && !hasBegunToLeave(guest, cluster),
    );
  if (listServers(context.getClusterState()).length === 0) return;
  const { cluster } = await refreshClusterState(context);
  for (const guest of listServers(cluster))
    for (const target of chooseTarget(guest, cluster, context)) await moveAhead(guest, target, cluster, step, context);
}

/**
 * Moves the guests for which the HA manager could pick a node that refuses them, lacks their replica or got worse, or from which they could not return.
 *
 * @param known - The cluster with the current machine types of the node's VMs.
 */
export async function moveGuestsToSuitableNodes(step: EnableHaMaintenanceStep, known: ClusterState, context: RunContext): Promise<void> {
  const { config } = context.runtime;
  const avoided = listAvoidedNodes(context);
  // The plan names an avoided node only if the others lack room.
  const listTargets = (guest: GuestFacts, cluster: ClusterState): readonly string[] =>
    listSuitableHaTargets(
      guest,
      cluster,
      config,
      avoided.filter((node) => node !== findPlannedTargetNode(guest, step.machine, context.state())),
    );
  const listGuests = (cluster: ClusterState): readonly GuestFacts[] =>
    listActiveGuests(cluster, step.machine).filter(
      (guest) =>
        guest.ha?.requested === 'started' &&
        chooseEvacuationMethod(guest, cluster, config) === 'ha-manager' &&
        listTargets(guest, cluster).length > 0 &&
        !hasBegunToLeave(guest, cluster),
    );
  const machines = omitUndefined({ runningMachines: known.runningMachines });
  if (listGuests({ ...context.getClusterState(), ...machines }).length === 0) return;
  const cluster = { ...(await refreshClusterState(context)).cluster, ...machines };
  for (const guest of listGuests(cluster)) {
    const [target] = chooseTarget(guest, cluster, context, listTargets(guest, cluster));
    const isLeaving = target !== undefined && (await moveAhead(guest, target, cluster, step, context));
    const refusing = listRefusingHaTargets(guest, cluster);
    if (!isLeaving && refusing.length > 0)
      throw new StepNotAllowedError(
        `${formatGuestTitle(guest)} must leave first, because the HA manager could pick ${refusing.join(' or ')} with older versions, and its move has not begun`,
      );
  }
}

/** A node that got worse stays avoided in the run that gives it its next kernel, because the plan has not counted on its memory. */
function listAvoidedNodes(context: RunContext): readonly string[] {
  const cluster = context.getClusterState();
  const repaired = listKernelRecords(cluster).filter(({ run, openAreas }) => run === context.state().run && openAreas !== undefined);
  return [...listWorsenedNodes(cluster, context.runtime.config), ...repaired.map(({ node }) => node)];
}

/** Returns true once the HA manager has begun the move, and false if it has dropped the request or not read it yet. */
async function moveAhead(
  guest: GuestFacts,
  target: string,
  cluster: ClusterState,
  step: EnableHaMaintenanceStep,
  context: RunContext,
): Promise<boolean> {
  const { vmid, kind } = guest;
  const title = formatGuestTitle(guest);
  await confirmStepAllowed(step, context);
  // A guest with failback would have returned by itself, so it returns even if other guests do not.
  if ((context.runtime.config.return_guests || hasHaFailback(guest, cluster)) && findGuestChange(context.state(), vmid) === undefined)
    await context.record({ type: 'change.made', change: { kind: 'ha-moved', vmid, guest: kind, title, home: step.machine } });
  (context.perRun.movesAheadOfHaMaintenance ??= []).push({ vmid, home: step.machine });
  await requestHaServiceMigration(getLocalShell(context), getHaServiceId(guest), target);
  const poll = async (): Promise<PollResult<boolean>> =>
    hasBegunToLeave(guest, (await refreshClusterState(context)).cluster)
      ? { value: true }
      : { waitingFor: `the HA manager to move ${title} to ${target}`, onTimeout: () => false };
  return waitUntil({ purpose: 'completion', timeoutMs: pickupTimeoutMs, pollMs: 2000, poll }, context);
}

/** A guest whose move has failed is down until the HA manager starts it again, and is not recognised as a name server meanwhile. */
export async function waitForMovesToEnd(node: string, context: RunContext, timeoutMs = moveTimeoutMs): Promise<void> {
  const journaled = context.state().temporaryChanges.filter((change) => change.kind === 'ha-moved');
  const moves = [...journaled, ...(context.perRun.movesAheadOfHaMaintenance ?? [])];
  const vmids = moves.filter(({ home }) => home === node).map(({ vmid }) => vmid);
  if (vmids.length === 0) return;
  const poll = async (): Promise<PollResult<void>> => {
    const { guests } = await refreshClusterState(context);
    const remaining = guests.filter((guest) => vmids.includes(guest.vmid) && guest.node === node);
    for (const guest of remaining)
      if (await isAwaitingHaManager(guest, context))
        return { waitingFor: `the HA manager to move or start ${formatGuestTitle(guest)}`, onTimeout: () => undefined };
    if (remaining.length > 0) await context.refreshClusterState();
    return { value: undefined };
  };
  await waitUntil({ purpose: 'completion', timeoutMs, pollMs: 2000, poll }, context);
}

/** The guest's node is asked too, because the cluster still shows a guest as running for some seconds after its move has failed. */
async function isAwaitingHaManager(guest: GuestFacts, context: RunContext): Promise<boolean> {
  const { ha } = guest;
  if (ha?.requested !== 'started' || ha.crmState === 'error') return false;
  if (ha.crmState !== 'started' || !isKnownToBeRunning(guest)) return true;
  return !(await wrapQueryErrorAsStepNotStarted(isGuestUp(guest, context)));
}

export function hasBegunToLeave(guest: GuestFacts, cluster: ClusterState): boolean {
  const service = listHaServices(cluster).find(({ sid }) => sid === getHaServiceId(guest));
  return service !== undefined && (service.target ?? service.node) !== guest.node;
}

/** Returns a list with the target, or an empty list if no suitable node can take the guest. */
function chooseTarget(
  guest: GuestFacts,
  cluster: ClusterState,
  context: RunContext,
  suitable = listTargetsBeforeHaMaintenance(guest, cluster),
): readonly string[] {
  const planned = findPlannedTargetNode(guest, guest.node, context.state());
  const choice = chooseMigrationTarget(guest, cluster, context.runtime.config, {
    exclude: cluster.nodes.flatMap(({ name }) => (suitable.includes(name) ? [] : [name])),
    ...(planned === undefined ? {} : { planned }),
  });
  return 'node' in choice ? [choice.node] : [];
}
