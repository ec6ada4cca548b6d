/** Keeps the HA manager from moving guests onto a drained node. `model/cluster/ha-lrm.ts` explains why the node's LRM must not start. */
import { getHostShell, getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import type { StepHandler } from '../../../../engine/context/step-handler.ts';
import { isLrmNeededForDrain, listServicesDrawnTo, mayHaRestartContainerOn, mayUidKeepGuestsOn } from '../../../../model/cluster/ha-lrm.ts';
import { buildNodeStepId, type DisableHaMaintenanceStep, type DrainStep } from '../../../../model/plan/step.ts';
import { isLrmBlocked } from '../../../../model/run/temporary-change.ts';
import { blockLrmStart, unblockAndStartLrm } from '../../clients/ha-lrm.ts';
import { readHaManagerFacts } from '../../discovery/guests/observe-guests.ts';
import { refreshClusterState } from '../../discovery/refresh.ts';

/** Extends the drain step, so that it is done only once the empty node's LRM is blocked. */
export function withLrmBlock(drain: StepHandler<DrainStep>): StepHandler<DrainStep> {
  return {
    ...drain,
    run: async (step, remembered, context) => {
      await unblockLrmIfNeeded(step.machine, context);
      await drain.run(step, remembered, context);
    },
    probe: async (step, remembered, context) => {
      const result = await drain.probe(step, remembered, context);
      if (result.yes) await blockLrmIfNeeded(step.machine, context);
      return result;
    },
  };
}

/**
 * Removes the run's block of the node's LRM, if there is one, and starts the LRM. A run that is pausing or cancelled does not wait for a node
 * that is offline, and lists the block as still in place.
 */
export async function unblockLrmAfterMaintenance({ id, machine: node }: DisableHaMaintenanceStep, context: RunContext): Promise<void> {
  if (!isLrmBlocked(node, context.state().temporaryChanges)) return;
  if (id !== buildNodeStepId(node, 'maintenance-off')) {
    const { nodes } = (await refreshClusterState(context)).cluster;
    if (!nodes.some(({ name, online }) => name === node && online)) return;
  }
  await unblockLrm(node, context);
}

async function unblockLrm(node: string, context: RunContext): Promise<void> {
  await unblockAndStartLrm(getHostShell(context, node));
  await context.record({ type: 'change.reverted', change: { kind: 'lrm-blocked', node } });
}

async function unblockLrmIfNeeded(node: string, context: RunContext): Promise<void> {
  if (!isLrmBlocked(node, context.state().temporaryChanges)) return;
  const ha = await readHaManagerFacts(getLocalShell(context), context.runtime.ports.clock.now());
  if (isLrmNeededForDrain(node, ha)) await unblockLrm(node, context);
}

/** A patch run leaves the LRM alone if only VMs could return early, because they keep running while they move, and can leave again. */
async function blockLrmIfNeeded(node: string, context: RunContext): Promise<void> {
  const { temporaryChanges, manualNode } = context.state();
  if (!temporaryChanges.some((change) => change.kind === 'ha-maintenance' && change.node === node)) return;
  // A change that is already in the journal is made again, because the process that journaled it may not have got that far.
  if (!isLrmBlocked(node, temporaryChanges)) {
    if (node !== manualNode && !(await mayEarlyReturnDoHarm(node, context))) return;
    await context.record({ type: 'change.made', change: { kind: 'lrm-blocked', node } });
  }
  await blockLrmStart(getHostShell(context, node), node);
}

async function mayEarlyReturnDoHarm(node: string, context: RunContext): Promise<boolean> {
  // A guest that the run has shut down is handed back to HA once the node is online. If that does not last, HA moves the guest away.
  if (context.state().temporaryChanges.some((change) => change.kind === 'ha-stopped' && change.home === node)) return true;
  const { guests } = context.getClusterState();
  const givesUids = mayUidKeepGuestsOn(node, context.getClusterState());
  if (guests.known && !guests.value.some((guest) => (givesUids || guest.kind === 'lxc') && guest.ha !== undefined)) return false;
  const { ha } = (await refreshClusterState(context)).cluster;
  return !ha.known || mayHaRestartContainerOn(node, ha.value) || (givesUids && listServicesDrawnTo(node, ha.value).length > 0);
}
