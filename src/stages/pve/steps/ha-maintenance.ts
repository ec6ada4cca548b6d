/** HA maintenance of one node. The request is only queued; the state of the manager and of the node's LRM counts. */
import { requestHaState, requestHaMaintenance } from '../../../clients/proxmox/ha-manager.ts';
import { formatGuestTitle, needsEvacuation, getHaServiceId } from '../../../model/guests/guest.ts';
import { chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import { hasHaFailback } from '../../../model/guests/ha-rules.ts';
import type { HaFacts } from '../../../model/cluster/cluster-state.ts';
import { type MaintenanceOffStep, type MaintenanceOnStep } from '../../../model/plan/step.ts';
import { getLocalShell, pauseOnTimeout, type RunContext, type StepHandler, type StepProbeResult } from '../../../engine/run-context.ts';
import { createPerRunState } from '../../../engine/per-run-state.ts';
import { observeHa } from '../discovery/discover.ts';
import { listActiveGuests } from '../discovery/node-selectors.ts';
import { listHaServices } from '../discovery/ha-settled.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { findGuestTemporaryChange } from '../migration/guest-operation.ts';

interface BeforeMaintenance {
  readonly [key: string]: readonly string[];
  readonly services: readonly string[];
}

export const haMaintenanceOnHandler: StepHandler<MaintenanceOnStep, BeforeMaintenance> = {
  // The manager forgets where a service belongs when it moves it on from a node where it would not start, and when somebody takes it out of HA.
  remember: ({ node }, context) => {
    const { config } = context.runtime;
    const snapshot = context.getClusterState();
    const leaving = listActiveGuests(snapshot, node).filter((guest) => chooseEvacuationMethod(guest, snapshot, config) === 'ha-manager');
    // After a pause the maintenance is asked for once more, and guests that left the first time are away already.
    const away = listHaServices(snapshot).filter(({ maintenanceNode }) => maintenanceNode === node);
    return Promise.resolve({ services: [...new Set([...leaving.map(getHaServiceId), ...away.map(({ sid }) => sid)])] });
  },
  run: async ({ node }, _remembered, context) => {
    await releaseShutdownGuestsFromHa(node, context);
    await recordGuestsWithoutFailback(node, context);
    await context.record({ type: 'loan.taken', loan: { kind: 'ha-maintenance', node } });
    await sendMaintenanceRequest(node, 'enable', context);
  },
  probe: async ({ node }, _remembered, context) => {
    const ha = await readHaStatus(context);
    const seen = ha.nodes[node];
    // Emptying the node begins while the order is in the manager's queue, and waits until the node is in maintenance.
    const isQueued = seen !== undefined && getLastMaintenanceRequests(context).get(node)?.wanted === 'enable';
    if (isQueued || seen?.maintenanceRequested === true || seen?.state === 'maintenance') return { yes: true };
    return { yes: false, seen: seen === undefined ? `HA does not know ${node}` : `HA says ${node} is ${seen.state}, no request noted` };
  },
  pollMs: 500,
  onTimeout: pauseOnTimeout(
    'maintenance.deadline',
    (node) => `the HA manager has not put ${node} into maintenance`,
    'look at ha-manager status and journalctl -u pve-ha-crm on the master, then: proxroll resume',
  ),
};

export const haMaintenanceOffHandler: StepHandler<MaintenanceOffStep> = {
  run: ({ node }, _remembered, context) => sendMaintenanceRequest(node, 'disable', context),
  // Its services go back by themselves, and the step that brings guests home waits for them.
  probe: async ({ node }, _remembered, context) => {
    // The manager may not have read the request for maintenance yet: only an end that comes after it counts.
    if (getLastMaintenanceRequests(context).get(node)?.wanted !== 'disable')
      return { yes: false, seen: `the HA manager has not been told to end the maintenance of ${node}`, again: true };
    const seen = (await readHaStatus(context)).nodes[node];
    if (seen?.maintenanceRequested === true) return { yes: false, seen: `HA still has the request for maintenance of ${node}` };
    if (context.state().loans.some((loan) => loan.kind === 'ha-maintenance' && loan.node === node))
      await context.record({ type: 'loan.returned', loan: { kind: 'ha-maintenance', node } });
    return { yes: true } satisfies StepProbeResult;
  },
  pollMs: 500,
  onTimeout: pauseOnTimeout(
    'maintenance.deadline',
    (node) => `HA does not end the maintenance of ${node}`,
    'look at ha-manager status, then: proxroll resume',
  ),
};

/** What this process has asked last, by node, and when on the clock's `elapsed`: commands to the manager wait in a queue, and are done in their order. */
const getLastMaintenanceRequests = createPerRunState(
  () => new Map<string, { readonly wanted: 'enable' | 'disable'; readonly atMs: number }>(),
);

async function sendMaintenanceRequest(node: string, wanted: 'enable' | 'disable', context: RunContext): Promise<void> {
  const atMs = context.runtime.ports.clock.elapsed();
  await requestHaMaintenance(getLocalShell(context), node, wanted);
  getLastMaintenanceRequests(context).set(node, { wanted, atMs });
}

/** The HA manager has read its queue by then. */
const maintenanceRetryMs = 60_000;

export async function repeatHaMaintenanceRequest(node: string, context: RunContext): Promise<void> {
  const { atMs = Number.NEGATIVE_INFINITY } = getLastMaintenanceRequests(context).get(node) ?? {};
  if (context.runtime.ports.clock.elapsed() - atMs >= maintenanceRetryMs) await sendMaintenanceRequest(node, 'enable', context);
}

/** HA guests that are to be shut down are taken out of HA and shut down by the drain: the manager would stop them hard after a minute. */
async function releaseShutdownGuestsFromHa(node: string, context: RunContext): Promise<void> {
  const { default: usual, by_tag: byTag, by_vmid: byVmid } = context.runtime.config.guests;
  if (![usual, ...Object.values(byTag), ...Object.values(byVmid)].includes('shutdown')) return;
  const { snapshot, guests } = await refreshClusterState(context);
  for (const guest of guests) {
    if (guest.node !== node || !needsEvacuation(guest) || guest.ha === undefined || guest.ha.requested !== 'started') continue;
    if (chooseEvacuationMethod(guest, snapshot, context.runtime.config) !== 'ha-stop') continue;
    const { vmid, kind } = guest;
    const { requested } = guest.ha;
    const loan = { kind: 'ha-stopped', vmid, guest: kind, title: formatGuestTitle(guest), home: node, requested } as const;
    await context.record({ type: 'loan.taken', loan });
    await requestHaState(getLocalShell(context), getHaServiceId(guest), 'ignored');
  }
}

/** Notes where HA guests belong that the manager will move and not bring back. */
async function recordGuestsWithoutFailback(node: string, context: RunContext): Promise<void> {
  const { config } = context.runtime;
  if (!config.return_guests || !listHaServices(context.getClusterState()).some(({ failback }) => failback === false)) return;
  const { snapshot, guests } = await refreshClusterState(context);
  for (const guest of guests) {
    if (guest.node !== node || !needsEvacuation(guest) || chooseEvacuationMethod(guest, snapshot, config) !== 'ha-manager') continue;
    const { vmid, kind } = guest;
    // A guest that did not get home from another node's turn keeps that home.
    if (hasHaFailback(guest, snapshot) || findGuestTemporaryChange(vmid, context) !== undefined) continue;
    await context.record({ type: 'loan.taken', loan: { kind: 'ha-moved', vmid, guest: kind, title: formatGuestTitle(guest), home: node } });
  }
}

async function readHaStatus(context: RunContext): Promise<Extract<HaFacts, { kind: 'used' }>> {
  const ha = await observeHa(getLocalShell(context), context.runtime.ports.clock.now());
  return ha.kind === 'used' ? ha : { kind: 'used', nodes: {}, services: [] };
}
