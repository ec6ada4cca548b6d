/**
 * Ends the deadlock between an upgrade and an HA migration that was ordered just before the node's LRM was told to restart.
 *
 * A restarting LRM begins no work, but exits only once all its services are frozen, and the manager does not freeze one that is to move
 * (`work` in PVE::HA::LRM). dpkg waits for that restart, and the frozen services have no failover. With the state `ignored`, the manager
 * drops the service and its move. It later adopts the guest where it is, without stopping it.
 */
import { runQuery } from '../../../../clients/core/query.ts';
import { readHaState, requestHaServiceStateChange } from '../../../../clients/proxmox/ha-manager.ts';
import { getHostShell, getLocalShell, getStepElapsedMs, type RunContext } from '../../../../engine/context/run-context.ts';
import type { NodeStepHandlers } from '../../../../engine/context/step-handler.ts';
import { catchTransientError, UnreadableStateError } from '../../../../engine/errors/transient-errors.ts';
import { waitUntil, type PollResult } from '../../../../engine/waiting/wait.ts';
import type { HaServiceFacts } from '../../../../model/cluster/cluster-state.ts';
import { hasTaskForService, listMovesAwaitedByLrm } from '../../../../model/cluster/ha-lrm.ts';
import { formatGuestTitle, getHaServiceId } from '../../../../model/guests/guest.ts';
import type { MachineStep } from '../../../../model/plan/step.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { activeTasksQuery } from '../../clients/tasks.ts';
import { readHaManagerFacts } from '../../discovery/guests/observe-guests.ts';

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    stalledHaMoves?: { readonly node: string; readonly readAtMs: number; readonly sinceMsBySid: ReadonlyMap<string, number> };
  }
}

/** A working LRM begins a move, and the manager sees its end, within a round of ten seconds each. */
const stalledAfterMs = 60_000;
const checkIntervalMs = 15_000;
const managerTimeoutMs = 2 * 60_000;

export function withLrmDeadlockRecovery(handler: NodeStepHandlers['upgrade']): NodeStepHandlers['upgrade'] {
  return {
    ...handler,
    probe: async (step, remembered, context) => {
      const { ha } = context.getClusterState();
      const mayHang = (!ha.known || ha.value.kind === 'used') && getStepElapsedMs(step, context) >= stalledAfterMs;
      // An upgrade may restart pmxcfs. The next probe tries again, and the upgrade's own deadline limits that.
      if (mayHang) await catchTransientError(() => cancelStalledMoves(step.machine, context));
      await handServicesBack(step.machine, context);
      return handler.probe(step, remembered, context);
    },
  };
}

async function cancelStalledMoves(node: string, context: RunContext): Promise<void> {
  const { perRun, runtime } = context;
  const readAtMs = runtime.ports.clock.elapsed();
  const last = perRun.stalledHaMoves?.node === node ? perRun.stalledHaMoves : undefined;
  if (last !== undefined && readAtMs - last.readAtMs < checkIntervalMs) return;
  const moves = listMovesAwaitedByLrm(node, await readHaManagerFacts(getLocalShell(context), runtime.ports.clock.now()));
  const tasks = moves.length === 0 ? [] : await runQuery(getHostShell(context, node), activeTasksQuery);
  const sinceMsBySid = new Map<string, number>();
  perRun.stalledHaMoves = { node, readAtMs, sinceMsBySid };
  for (const service of moves.filter(({ sid }) => !hasTaskForService(sid, tasks))) {
    const sinceMs = last?.sinceMsBySid.get(service.sid) ?? readAtMs;
    if (readAtMs - sinceMs >= stalledAfterMs) await ignoreService(service, context);
    else sinceMsBySid.set(service.sid, sinceMs);
  }
}

async function ignoreService({ sid, node, target = 'another node', requested }: HaServiceFacts, context: RunContext): Promise<void> {
  const guest = valueOrDefault(context.getClusterState().guests, []).find((one) => getHaServiceId(one) === sid);
  if (guest === undefined) return;
  const title = formatGuestTitle(guest);
  const back: MachineStep = {
    id: `put-back/${title}/ha-on`,
    kind: 'guests:ha-on',
    machine: title,
    guest: { kind: guest.kind, vmid: guest.vmid },
    why: 'undoing a temporary change',
    awaited: 'the HA manager to adopt the guest',
  };
  await context.record({ type: 'change.made', change: { kind: 'ha-ignored', machine: title, sid, back, requested, onBehalfOf: node } });
  await context.record({
    type: 'warned',
    subject: node,
    headline: `the move of ${title} to ${target} is cancelled, because it and the restart of pve-ha-lrm were waiting for each other`,
    advice: 'migrate the guest again after the run, if it should still move',
  });
  await requestHaServiceStateChange(getLocalShell(context), sid, 'ignored');
}

/** This also completes the work of an interrupted process. At a pause or cancellation, the change's own step does so. */
async function handServicesBack(node: string, context: RunContext): Promise<void> {
  for (const change of context.state().temporaryChanges) {
    if (change.kind !== 'ha-ignored' || change.onBehalfOf !== node) continue;
    const { sid, requested = 'started' } = change;
    // Any other state is the administrator's choice.
    if (await waitForRelease(sid, node, context)) await requestHaServiceStateChange(getLocalShell(context), sid, requested);
    if ((await readService(sid, node, context)).isIgnored) throw new UnreadableStateError(`HA still ignores ${sid}`);
    await context.record({ type: 'change.reverted', change });
  }
}

/** Returns whether HA ignores the service. The wait may time out, because the LRM also waits for other migrations that have begun. */
function waitForRelease(sid: string, node: string, context: RunContext): Promise<boolean> {
  const poll = async (): Promise<PollResult<boolean>> => {
    const { isIgnored, isLrmRestarting } = await readService(sid, node, context);
    return isIgnored && isLrmRestarting ? { waitingFor: `pve-ha-lrm to restart on ${node}`, onTimeout: () => true } : { value: isIgnored };
  };
  return waitUntil({ purpose: 'report', timeoutMs: managerTimeoutMs, pollMs: 5000, poll }, context);
}

async function readService(
  sid: string,
  node: string,
  context: RunContext,
): Promise<{ readonly isIgnored: boolean; readonly isLrmRestarting: boolean }> {
  const { status, resources } = await readHaState(getLocalShell(context));
  return {
    isIgnored: resources.some((resource) => resource.sid === sid && resource.requested === 'ignored'),
    isLrmRestarting: status.lrm_status?.[node]?.mode === 'restart',
  };
}
