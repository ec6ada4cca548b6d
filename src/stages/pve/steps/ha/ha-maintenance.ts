/**
 * Turns a node's HA maintenance mode on and off. `ha-manager` only queues the request, so the result has to be read from the status of the
 * HA manager and of the node's local resource manager (LRM).
 *
 * Direct migration requests would be faster, but failback could undo them, and with maintenance the manager knows each guest's home even if
 * the run dies. A node without HA guests needs it too, so that HA sends no guest there during the upgrade.
 */
import { requestHaServiceStateChange, requestHaMaintenance } from '../../../../clients/proxmox/ha-manager.ts';
import { formatGuestTitle, isBeingStartedByHa, mayGuestBeRunning, getHaServiceId } from '../../../../model/guests/guest.ts';
import { chooseEvacuationMethod } from '../../../../model/guest-policies/evacuation-method.ts';
import { hasHaFailback } from '../../../../model/migration/ha-rules.ts';
import type { ClusterState, HaFacts } from '../../../../model/cluster/cluster-state.ts';
import { buildNodeStepId, type DisableHaMaintenanceStep, type EnableHaMaintenanceStep } from '../../../../model/plan/step.ts';
import { knownValue, valueOrDefault } from '../../../../model/query-result.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { isHaMaintenanceWithdrawn } from '../../../../model/run/temporary-change.ts';
import { assessMachineDowntime, type MachineDowntimeVerdict } from '../../../../gates/disruption/disruption.ts';
import { catchTransientError, isTransientError, StepNotAllowedError } from '../../../../engine/errors/transient-errors.ts';
import { minutesToMs } from '../../../../engine/waiting/step-timeouts-and-attempts.ts';
import { retractRunWarning, type WarningEvent } from '../../../../engine/waiting/unresponsive-hosts.ts';
import { waitUntil, type PollResult } from '../../../../engine/waiting/wait.ts';
import type { PerRunState } from '../../../../engine/context/per-run-state.ts';
import { getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type StepHandler, type StepProbeResult } from '../../../../engine/context/step-handler.ts';
import { readHaManagerFacts } from '../../discovery/guests/observe-guests.ts';
import { listActiveGuests } from '../../discovery/nodes/node-selectors.ts';
import { hasHaMaintenanceEnded, listHaServices } from '../../discovery/guests/ha-settled.ts';
import { refreshClusterState } from '../../discovery/refresh.ts';
import {
  moveGuestsToSuitableNodes,
  moveNameServerBeforeHaMaintenance,
  moveStorageServersBeforeHaMaintenance,
} from '../../migration/ha-servers.ts';
import { readMachinesOfNode } from '../../discovery/guests/running-machines.ts';
import { assertHaFailbackAllowed, assertHaTargetsOnSuitableRelease, mayFailbackCrossReleases } from '../../migration/release-boundary.ts';
import { confirmStepAllowed } from '../../../../engine/disruptions/step-permission.ts';
import { unblockLrmAfterMaintenance } from './ha-lrm.ts';
import { assertHaReturnMayBegin, assertNodeMayTakeHaGuests } from '../return/return-permission.ts';
import { mayBeMissingQuorumVotes, repeatNodeChecks } from '../wait-for-checks.ts';
import { readDependenciesOfDisruptedGuests } from '../../discovery/dependencies.ts';
import { identifyGuest } from '../../guest-decisions/actions.ts';
import { findGuestChange } from '../../guest-decisions/guest-state.ts';
import { hasOwnHaMaintenance, isWithdrawalInTime } from '../../guest-decisions/drain/ha-evacuation.ts';
import type { DrainInterruption } from '../../guest-decisions/situation.ts';
import { assertGuestsHaveReachedReplicas, assertNoHaGuestIsSyncing, waitForReplicatedHaGuests } from '../../migration/ha-replicas.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/**
 * Guests may stop or start while the step waits for its node, and HA maintenance moves all of them at once. So the cluster state is read
 * again if it is older than this, which is the interval at which Proxmox VE updates the status of guests.
 */
const maxStateAgeMs = 10_000;

interface BeforeMaintenance {
  readonly [key: string]: readonly string[];
  readonly services: readonly string[];
}

export const haMaintenanceOnHandler: StepHandler<EnableHaMaintenanceStep, BeforeMaintenance> = {
  // The node's HA services are saved in the journal, because the HA manager forgets a service's original node if the service fails to start
  // or is removed from HA.
  remember: ({ machine: node }, context) => {
    const { config } = context.runtime;
    const cluster = context.getClusterState();
    const leaving = listActiveGuests(cluster, node).filter((guest) => chooseEvacuationMethod(guest, cluster, config) === 'ha-manager');
    // Services that an earlier maintenance of this node has already moved away are included too, because a resumed run requests maintenance
    // again.
    const away = listHaServices(cluster).filter(({ maintenanceNode }) => maintenanceNode === node);
    const movedAhead = context
      .state()
      .temporaryChanges.flatMap((change) =>
        change.kind === 'ha-moved' && change.home === node ? getHaServiceId({ kind: change.guest, vmid: change.vmid }) : [],
      );
    return Promise.resolve({ services: [...new Set([...leaving.map(getHaServiceId), ...away.map(({ sid }) => sid), ...movedAhead])] });
  },
  waitUntilReady: waitForReplicatedHaGuests,
  recheck: repeatNodeChecks,
  needsRecheck: mayBeMissingQuorumVotes,
  dependencies: (step, _remembered, context) => readDependenciesOfDisruptedGuests(step, context),
  run: async (step, _remembered, context) => {
    const { machine: node } = step;
    if (context.getClusterStateAgeMs() > maxStateAgeMs) await context.refreshClusterState();
    await assertNoHaGuestIsStarting(node, context);
    const cluster = await readMachinesOfNode(node, context);
    assertHaTargetsOnSuitableRelease(node, cluster, context);
    await assertNoHaGuestIsSyncing(step, context);
    await moveNameServerBeforeHaMaintenance(step, context);
    await moveStorageServersBeforeHaMaintenance(step, context);
    await moveGuestsToSuitableNodes(step, cluster, context);
    await assertGuestsHaveReachedReplicas(step, context);
    await releaseShutdownGuestsFromHa(node, context);
    await recordGuestsWithoutFailback(node, context);
    await confirmStepAllowed(step, context);
    await context.record({ type: 'change.made', change: { kind: 'ha-maintenance', node } });
    await sendMaintenanceRequest(node, 'enable', context);
  },
  probe: async ({ machine: node }, _remembered, context) => {
    const ha = await readHaStatus(context);
    const status = ha.nodes[node];
    // A queued request is enough, because the drain step waits until the node is really in maintenance.
    const isQueued = status !== undefined && getLastMaintenanceRequests(context).get(node)?.wanted === 'enable';
    if (isQueued || status?.maintenanceRequested === true || status?.state === 'maintenance') return { yes: true };
    return {
      yes: false,
      evidence:
        status === undefined
          ? `the HA manager does not list ${node}`
          : `the HA manager reports ${node} as ${status.state} and has not received the request to put it into maintenance`,
    };
  },
  pollMs: 500,
  onTimeout: createPauseOnTimeoutHandler(
    'maintenance.deadline',
    (node) => `the HA manager has not put ${node} into maintenance`,
    rich`check ${cmd`ha-manager status`}, and ${cmd`journalctl -u pve-ha-crm`} on the HA master, then: ${cmd`proxroll resume`}`,
  ),
};

export const haMaintenanceOffHandler: StepHandler<DisableHaMaintenanceStep> = {
  dependencies: (step, _remembered, context) => readDependenciesOfDisruptedGuests(step, context),
  run: async (step, _remembered, context) => {
    const { machine: node } = step;
    assertNodeMayTakeHaGuests(node, context);
    await assertHaFailbackAllowed(node, context, getLastMaintenanceRequests(context).get(node)?.wanted === 'enable');
    await assertHaReturnMayBegin(step, context);
    await sendMaintenanceRequest(node, 'disable', context);
  },
  // This step does not wait for the node's HA services. The HA manager moves them back, and the later step that returns guests waits for
  // that.
  probe: async (step, _remembered, context) => {
    const { machine: node } = step;
    // The HA manager's status is only trusted once the request to end maintenance has been queued. Before that, the node may look normal
    // merely because the request to begin maintenance has not been processed yet.
    if (getLastMaintenanceRequests(context).get(node)?.wanted !== 'disable')
      return { yes: false, evidence: `the request to take ${node} out of HA maintenance has not been sent yet`, again: true };
    const status = (await readHaStatus(context)).nodes[node];
    if (status?.maintenanceRequested === true)
      return { yes: false, evidence: `the HA manager still has a maintenance request for ${node}` };
    if (context.state().temporaryChanges.some((change) => change.kind === 'ha-maintenance' && change.node === node))
      await context.record({ type: 'change.reverted', change: { kind: 'ha-maintenance', node } });
    // The LRM starts only now, because it would otherwise find the request, and put the node back into maintenance for a moment.
    await unblockLrmAfterMaintenance(step, context);
    return { yes: true } satisfies StepProbeResult;
  },
  pollMs: 500,
  onTimeout: createPauseOnTimeoutHandler(
    'maintenance.deadline',
    (node) => `the HA manager has not taken ${node} out of maintenance`,
    rich`check the output of ${cmd`ha-manager status`}, then: ${cmd`proxroll resume`}`,
  ),
};

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /**
     * Holds the last HA maintenance request that this process sent for each node, and its monotonic time. The last request determines the
     * outcome, because the HA manager processes requests in order.
     */
    lastMaintenanceRequests?: Map<string, { readonly wanted: 'enable' | 'disable'; readonly atMs: number }>;
  }
}

function getLastMaintenanceRequests({ perRun }: RunContext): NonNullable<PerRunState['lastMaintenanceRequests']> {
  return (perRun.lastMaintenanceRequests ??= new Map());
}

async function sendMaintenanceRequest(node: string, wanted: 'enable' | 'disable', context: RunContext): Promise<void> {
  const atMs = context.runtime.ports.clock.elapsed();
  await requestHaMaintenance(getLocalShell(context), node, wanted);
  getLastMaintenanceRequests(context).set(node, { wanted, atMs });
}

/** A maintenance request that has had no effect is sent again after this time. By then the HA manager has read its request queue. */
const maintenanceRetryMs = 60_000;

export async function repeatHaMaintenanceRequest(node: string, context: RunContext): Promise<void> {
  if (wasRequestedWithin(node, maintenanceRetryMs, context)) return;
  if (isHaMaintenanceWithdrawn(node, context.state().temporaryChanges))
    await context.record({ type: 'change.made', change: { kind: 'ha-maintenance', node } });
  await sendMaintenanceRequest(node, 'enable', context);
}

function wasRequestedWithin(node: string, ms: number, context: RunContext): boolean {
  const last = getLastMaintenanceRequests(context).get(node);
  return last?.wanted === 'enable' && context.runtime.ports.clock.elapsed() - last.atMs < ms;
}

/** The HA manager reads its whole queue in one round, so a request that it has not read yet is cancelled without any effect. */
export async function withdrawHaMaintenanceRequest(node: string, context: RunContext): Promise<void> {
  if (getLastMaintenanceRequests(context).get(node)?.wanted !== 'disable') await sendMaintenanceRequest(node, 'disable', context);
}

const withdrawalRetryMs = 2000;

/**
 * Retries a withdrawal for up to `deadlines.maintenance`, because the request stays in the queue while the cluster is split or has no HA
 * master. The warning stands from the first failure until the request is withdrawn.
 */
async function retryWithdrawal(withdraw: () => Promise<void>, failure: Omit<WarningEvent, 'type'>, context: RunContext): Promise<void> {
  let warning: WarningEvent | undefined;
  const poll = async (): Promise<PollResult<void>> => {
    const error = await catchTransientError(withdraw);
    if (error === undefined) return { value: undefined };
    if (warning === undefined) {
      warning = { type: 'warned', ...failure, headline: `${failure.headline} (${error.message})` };
      await context.record(warning);
    }
    return { waitingFor: error.message, onTimeout: () => undefined };
  };
  const timeoutMs = minutesToMs(context.runtime.config.deadlines.maintenance);
  await waitUntil({ purpose: 'report', timeoutMs, pollMs: withdrawalRetryMs, poll }, context);
  if (getLastMaintenanceRequests(context).get(failure.subject)?.wanted === 'disable')
    await retractRunWarning(warning, 'the request for HA maintenance is now withdrawn', context);
}

/** Withdraws the request for maintenance because the run is pausing or cancelled, unless it is too late for that. */
export async function callOffHaMaintenance(node: string, interruption: DrainInterruption, context: RunContext): Promise<void> {
  if (!hasOwnHaMaintenance(node, context.state()) || mayFailbackCrossReleases(node, context)) return;
  const withdraw = async (): Promise<void> => {
    if (!isWithdrawalInTime(node, interruption, knownValue(await readHaStatus(context)))) return;
    await withdrawHaMaintenanceRequest(node, context);
    if (!isHaMaintenanceWithdrawn(node, context.state().temporaryChanges))
      await context.record({ type: 'change.made', change: { kind: 'ha-maintenance', node, hasEnded: true, isWithdrawn: true } });
  };
  const failure = {
    subject: node,
    headline: `cannot withdraw the request for HA maintenance, so the HA manager may still move guests off ${node}`,
    advice: rich`to withdraw it yourself: ${cmd`ha-manager crm-command node-maintenance disable ${node}`}`,
  };
  await retryWithdrawal(withdraw, failure, context);
}

/**
 * Withdraws the request if an operator has paused the run between that request and the drain. A drain that has begun withdraws it itself,
 * and any other pause or a cancellation ends the maintenance with a step.
 */
export async function callOffHaMaintenanceBeforeDrain(error: unknown, node: string, context: RunContext): Promise<void> {
  const isDrainDue = context.state().steps.get(buildNodeStepId(node, 'drain'))?.status === 'waiting';
  if (error instanceof PauseError && error.code === 'asked' && isDrainDue) await callOffHaMaintenance(node, 'pause', context);
}

/** A working HA master reads a request within this time, which is before a withdrawal could reach it. */
const requestPickupMs = 10_000;

/** Asks the disruption gate again, because a request can stay in the queue for minutes while the cluster has no HA master. */
export async function assessPendingHaMaintenance(node: string, context: RunContext): Promise<MachineDowntimeVerdict | undefined> {
  if (wasRequestedWithin(node, requestPickupMs, context)) return undefined;
  const step = { id: buildNodeStepId(node, 'maintenance-on'), kind: 'maintenance-on', machine: node, why: '' } as const;
  const dependencies = await readDependenciesOfDisruptedGuests(step, context);
  return dependencies.length === 0 ? undefined : assessMachineDowntime(dependencies);
}

/**
 * Withdraws a request that an interrupted process may have left in the queue, if it would restart a server. The resumed step may wait for a
 * long time before it sends its own, and nothing watches the server meanwhile.
 */
export async function withdrawInheritedHaMaintenanceRequest(node: string, context: RunContext): Promise<void> {
  const { ha } = context.getClusterState();
  if (!hasOwnHaMaintenance(node, context.state()) || (ha.known && !hasHaMaintenanceEnded(node, ha))) return;
  const withdraw = async (): Promise<void> => {
    if ((await mayRestartServer(node, context)) && hasHaMaintenanceEnded(node, knownValue(await readHaStatus(context))))
      await withdrawHaMaintenanceRequest(node, context);
  };
  const failure = {
    subject: node,
    headline: 'cannot withdraw an earlier request for HA maintenance, so HA may restart a container that is in use',
    advice: `avoid backups and file transfers to the HA containers of ${node} until they have moved`,
  };
  await retryWithdrawal(withdraw, failure, context);
}

async function mayRestartServer(node: string, context: RunContext): Promise<boolean> {
  try {
    return (await assessPendingHaMaintenance(node, context)) !== undefined;
  } catch (error) {
    if (!isTransientError(error)) throw error;
    // A server that does not answer may be in use.
    return true;
  }
}

/** Policies and dependencies are only applied to running guests, so maintenance would move a starting one regardless of them. */
async function assertNoHaGuestIsStarting(node: string, context: RunContext): Promise<void> {
  const findStarting = ({ guests }: ClusterState) =>
    valueOrDefault(guests, []).find((guest) => guest.node === node && isBeingStartedByHa(guest));
  if (findStarting(context.getClusterState()) === undefined) return;
  const starting = findStarting((await refreshClusterState(context)).cluster);
  if (starting !== undefined) throw new StepNotAllowedError(`the HA manager is still starting ${formatGuestTitle(starting)}`);
  await context.refreshClusterState();
}

/**
 * Sets the HA state of the guests that are shut down to `ignored`, so that proxroll can shut them down itself. If the HA manager
 * stopped them, it would kill them after a minute.
 */
async function releaseShutdownGuestsFromHa(node: string, context: RunContext): Promise<void> {
  const policies = Object.values(context.runtime.config.guests.policy);
  if (!policies.includes('shutdown') && !policies.includes('migrate-or-shutdown')) return;
  const { cluster, guests } = await refreshClusterState(context);
  for (const guest of guests) {
    if (guest.node !== node || !mayGuestBeRunning(guest) || guest.ha === undefined || guest.ha.requested !== 'started') continue;
    if (chooseEvacuationMethod(guest, cluster, context.runtime.config) !== 'ha-stop') continue;
    const { requested } = guest.ha;
    const change = { kind: 'ha-stopped', ...identifyGuest(guest, node), requested, keepsRunning: true } as const;
    await context.record({ type: 'change.made', change });
    await requestHaServiceStateChange(getLocalShell(context), getHaServiceId(guest), 'ignored');
  }
}

/** Journals the home node of the HA guests that the HA manager will move away but not bring back. */
async function recordGuestsWithoutFailback(node: string, context: RunContext): Promise<void> {
  const { config } = context.runtime;
  if (!config.return_guests || !listHaServices(context.getClusterState()).some(({ failback }) => failback === false)) return;
  const { cluster, guests } = await refreshClusterState(context);
  for (const guest of guests) {
    if (guest.node !== node || !mayGuestBeRunning(guest) || chooseEvacuationMethod(guest, cluster, config) !== 'ha-manager') continue;
    // A guest that an earlier drain moved to this node is skipped, because the journal already records its original node.
    if (hasHaFailback(guest, cluster) || findGuestChange(context.state(), guest.vmid) !== undefined) continue;
    await context.record({
      type: 'change.made',
      change: { kind: 'ha-moved', ...identifyGuest(guest, node) },
    });
  }
}

async function readHaStatus(context: RunContext): Promise<Extract<HaFacts, { kind: 'used' }>> {
  const ha = await readHaManagerFacts(getLocalShell(context), context.runtime.ports.clock.now());
  return ha.kind === 'used' ? ha : { kind: 'used', nodes: {}, services: [] };
}
