/** Runs a final health check on everything that the run has touched. */
import { listDownNodesAndGuests, omitDuplicateGuestProbes } from '../../gates/recovery.ts';
import type { PostRunGuestCheck } from '../../model/guests/final-guest-state.ts';
import type { GuestHealthBaseline, HealthProblem } from '../../model/run/health.ts';
import type { RunContext } from '../run-context.ts';
import { buildGuestRecoveryProbeTargets, waitForRecovery } from './recovery-gate.ts';
import type { RecoveryProbeTarget } from '../runtime.ts';

/** The timeout is short, because every machine was already verified once and only a brief outage has to be tolerated. */
const timeoutMs = 3 * 60_000;
/** The state of the guests is read again if the health probes took longer than this, because it may be out of date. */
const maxAgeMs = 15_000;

export interface FinalHealthCheckResult {
  readonly after: PostRunGuestCheck | undefined;
  /** The machines that are down, unreachable or in an unknown state. For details, see the `after` field and the run's temporary changes. */
  readonly unhealthy: readonly HealthProblem[];
}

export async function checkFinalHealth(context: RunContext): Promise<FinalHealthCheckResult> {
  const { ports, stages } = context.runtime;
  const observed = await stages.nodes.readFinalGuestState(context);
  const observedAtMs = ports.clock.elapsed();
  const down = new Set(listDownNodesAndGuests(observed, context.state().temporaryChanges).map(({ subject }) => subject));
  const targets = listTargets(context).filter(({ subject }) => !down.has(subject));
  const unresponsive = await waitForRecovery(targets, { purpose: 'report', timeoutMs }, context);
  const after = ports.clock.elapsed() - observedAtMs > maxAgeMs ? await stages.nodes.readFinalGuestState(context) : observed;
  return {
    after: unresponsive.length === 0 ? after : { displacedGuests: [], oldQemu: [], ...after, unresponsive },
    unhealthy: [...listDownNodesAndGuests(after, context.state().temporaryChanges), ...unresponsive],
  };
}

function listTargets(context: RunContext): readonly RecoveryProbeTarget[] {
  const { plan, nodesDone, baselines } = context.state();
  const succeeded = new Set(nodesDone.flatMap(({ node, failed }) => (failed === true ? [] : [node])));
  const machines = (plan?.machines ?? [])
    .filter(({ node }) => succeeded.has(node))
    .flatMap(
      (machinePlan) =>
        context.runtime.stages.later.find(({ name }) => name === machinePlan.stage)?.recoveryTarget?.(machinePlan, context) ?? [],
    );
  // A guest may have been probed several times. The first result is used, because it shows the guest before the run changed anything.
  const first = new Map<number, GuestHealthBaseline>();
  for (const guest of baselines.flatMap(({ guests }) => guests)) if (!first.has(guest.vmid)) first.set(guest.vmid, guest);
  const guests = [...first.values()].map((guest) => omitDuplicateGuestProbes(guest, machines));
  return [...machines, ...buildGuestRecoveryProbeTargets(guests, context)];
}
