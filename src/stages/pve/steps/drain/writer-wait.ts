/** Waits for the clients of a node's file servers before a drain stops any guest, so that a long transfer keeps no other guest down. */
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { areGuestsDownForNode } from '../../../../engine/disruptions/alert-gate.ts';
import { createUnsafeRebootPause } from '../../../../engine/disruptions/disruption-gate.ts';
import { waitForObstaclesToClear, type Obstacle } from '../../../../engine/disruptions/obstacles.ts';
import { getTimeLeftMs } from '../../../../engine/time-budget/time-left.ts';
import { minutesToMs } from '../../../../engine/waiting/step-timeouts-and-attempts.ts';
import { listGuestsDisruptedByStep, listRestartedGuests } from '../../../../gates/disruption/disrupted-machines.ts';
import { assessMachineDowntime } from '../../../../gates/disruption/disruption.ts';
import { findShareProtocols } from '../../../../gates/disruption/file-servers.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import type { DrainStep, StopGuestsStep } from '../../../../model/plan/step.ts';
import { knownValue } from '../../../../model/query-result.ts';
import { maxWriterWaitInDrainMs, readOutsideWriters, toWriterDependency } from '../../discovery/storage/file-server-guests.ts';

const maxStateAgeMs = 2 * 60_000;

/**
 * Returns whether it has waited. Half of the run's remaining time is left for the reboot and the other machines.
 *
 * @throws PauseError if the writers outlast the wait.
 */
export async function waitForWritersBeforeDrain(step: DrainStep | StopGuestsStep, context: RunContext): Promise<boolean> {
  if (context.state().steps.get(step.id)?.status !== 'waiting' || listServers(step, context).length === 0) return false;
  const limitMs = areGuestsDownForNode(step.machine, context)
    ? maxWriterWaitInDrainMs
    : minutesToMs(context.runtime.config.deadlines.drain);
  const timeoutMs = Math.min(limitMs, getTimeLeftMs(context) / 2);
  let hasWaited = false;
  const findObstacle = async (): Promise<Obstacle | undefined> => {
    // A server may have been stopped or moved meanwhile.
    const cluster =
      hasWaited && context.getClusterStateAgeMs() > maxStateAgeMs ? await context.refreshClusterState() : context.getClusterState();
    hasWaited = true;
    const dependencies = listServers(step, context).map(async (guest) => {
      const dependency = toWriterDependency(guest, await readOutsideWriters(guest, cluster, context));
      return knownValue({ ...dependency, provider: formatGuestTitle(guest) });
    });
    const verdict = assessMachineDowntime(await Promise.all(dependencies));
    if (verdict.kind === 'proceed') return undefined;
    const pause = createUnsafeRebootPause(step, verdict);
    return { kind: 'dependency', waitingFor: `a transfer to end: ${verdict.why}`, advice: verdict.fix, timeoutMs, pause };
  };
  return waitForObstaclesToClear(step.machine, findObstacle, context);
}

/** The reboot follows `stop-guests` at once, so the servers that go down with the node count too. */
function listServers(step: DrainStep | StopGuestsStep, context: RunContext): readonly GuestFacts[] {
  const [cluster, state, { config }] = [context.getClusterState(), context.state(), context.runtime];
  const guests =
    step.kind === 'stop-guests'
      ? listRestartedGuests(step.machine, cluster, undefined, config)
      : listGuestsDisruptedByStep(step, cluster, state.plan, config);
  return guests.filter(({ vmid }) => findShareProtocols(vmid, state) !== undefined);
}
