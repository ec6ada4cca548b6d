/** Runs a final health check on everything that the run has touched. */
import { listDownNodesAndGuests } from '../../gates/machine-health/recovery.ts';
import type { PostRunGuestCheck } from '../../model/guests/final-guest-state.ts';
import { toHealthProblem, type HealthProblem } from '../../model/health/health.ts';
import type { Cause } from '../../model/run/cause.ts';
import { listVmidsAwaitingStart } from '../../model/run/temporary-change.ts';
import type { RunContext } from '../context/run-context.ts';
import {
  buildRecoveryTargets,
  findUnrecoveredGuest,
  isAwaitingOwnVerification,
  listFinalBaselines,
  listPatchedMachines,
} from './baselines.ts';
import { waitForRecovery } from './recovery-gate.ts';
import type { RecoveryProbeTarget } from '../context/runtime.ts';
import type { WaitNotice } from '../waiting/wait.ts';
import { warnOfEndedWorkloads } from './ended-workloads.ts';
import { startWorkloadsInGuests } from './start-workloads.ts';
import { warnOfChangedAddresses } from './agent-addresses.ts';

/** No step is in progress during the final check, so nothing else says what the run waits for. */
export const finalCheckNotice: WaitNotice = { subject: 'cluster', afterMs: 30_000 };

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
  await startWorkloadsInGuests(context);
  const [observed, logged] = await Promise.all([stages.nodes.readFinalGuestState(context), stages.nodes.listFinalNodeProblems(context)]);
  const observedAtMs = ports.clock.elapsed();
  const down = new Set(listDownNodesAndGuests(observed, context.state().temporaryChanges).map(({ subject }) => subject));
  const targets = listTargets(context).filter(({ subject }) => !down.has(subject));
  const unresponsive = await waitForRecovery(targets, { purpose: 'report', timeoutMs, notice: finalCheckNotice }, context);
  await warnOfEndedWorkloads(context);
  await warnOfChangedAddresses(context);
  const after = ports.clock.elapsed() - observedAtMs > maxAgeMs ? await stages.nodes.readFinalGuestState(context) : observed;
  const gone = listDownNodesAndGuests(after, context.state().temporaryChanges);
  const nodes = ports.clock.elapsed() - observedAtMs > maxAgeMs ? await stages.nodes.listFinalNodeProblems(context) : logged;
  const damaged = [...nodes.filter(({ subject }) => gone.every((other) => other.subject !== subject)), ...unresponsive];
  return {
    after: damaged.length === 0 ? after : { displacedGuests: [], oldQemu: [], ...after, unresponsive: damaged },
    unhealthy: [...gone, ...damaged].map((problem) => addCauseInNodeTurn(problem, context)),
  };
}

function addCauseInNodeTurn(problem: HealthProblem, context: RunContext): HealthProblem {
  const { node, guest } = findUnrecoveredGuest(problem.subject, context.state()) ?? {};
  if (guest === undefined) return problem;
  const cause: Cause = {
    code: 'guest.unresponsive',
    headline: `it did not recover from the maintenance of ${node}`,
    evidence: String(problem.problem),
    advice: guest.advice ?? 'repair it, and the next refresh ends this problem',
  };
  return toHealthProblem(problem.subject, cause);
}

/**
 * Compares what a cancelled run has disrupted with its baselines. A guest that it has left stopped is listed among the temporary
 * changes instead, and a machine whose own turn was interrupted has been verified by that turn.
 */
export async function checkHealthAfterCancellation(context: RunContext): Promise<readonly HealthProblem[]> {
  await startWorkloadsInGuests(context);
  const { temporaryChanges } = context.state();
  const stopped = listVmidsAwaitingStart(temporaryChanges);
  const baselines = listFinalBaselines(context).filter(
    ({ title, guest }) => !isAwaitingOwnVerification(title, context) && (guest === undefined || !stopped.includes(guest.vmid)),
  );
  const unresponsive = await waitForRecovery(
    buildRecoveryTargets(baselines, true, context),
    { purpose: 'report', timeoutMs, notice: finalCheckNotice },
    context,
  );
  await warnOfEndedWorkloads(context);
  return [...(await context.runtime.stages.nodes.listLostGuests(context)), ...unresponsive];
}

function listTargets(context: RunContext): readonly RecoveryProbeTarget[] {
  const devices = listPatchedMachines(context).flatMap(({ machinePlan, stage }) => stage.recoveryTarget?.(machinePlan, context) ?? []);
  return [...buildRecoveryTargets(listFinalBaselines(context), true, context), ...devices];
}
