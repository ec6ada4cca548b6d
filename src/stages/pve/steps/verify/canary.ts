/** Restarts a canary guest on a patched node, and waits until it passes the probes that it passed before the upgrade. */
import { installedPackagesQuery } from '../../../../clients/apt/dpkg.ts';
import { runQuery } from '../../../../clients/core/query.ts';
import { guestOperationUnitName } from '../../../../clients/linux/systemd/unit-names.ts';
import { guestLocationsQuery } from '../../../../clients/proxmox/cluster/pmxcfs.ts';
import {
  didCommandFailBeforeTouchingGuest,
  guestStatusQuery,
  isStartFailureCausedByHost,
} from '../../../../clients/proxmox/guests/qm-pct.ts';
import { listMovesOfGuest } from '../../../../engine/journal/run-state.ts';
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { buildRecoveryTargets, toMachineBaseline } from '../../../../engine/health/baselines.ts';
import { waitForRecovery } from '../../../../engine/health/recovery-gate.ts';
import { confirmStepAllowed } from '../../../../engine/disruptions/step-permission.ts';
import type { StepHandler, StepProbeResult } from '../../../../engine/context/step-handler.ts';
import { listConfiguredProbes } from '../../../../engine/health/health-probes.ts';
import { unwrapQueryResultOrThrow } from '../../../../engine/errors/transient-errors.ts';
import { isSameVersion, listUpdates } from '../../../../gates/canaries/canary-results.ts';
import type { MachineDependency } from '../../../../gates/disruption/disruption.ts';
import { guestToMachineIdentity, providesQuorumVote } from '../../../../gates/disruption/dependencies.ts';
import { chooseEvacuationMethod, evacuationRestartsGuest } from '../../../../model/guest-policies/evacuation-method.ts';
import { formatGuestStartCommands, formatUnlockCommand, type GuestFacts } from '../../../../model/guests/guest.ts';
import { buildNodeStepId, type CanaryStep } from '../../../../model/plan/step.ts';
import { knownValue, type QueryResult } from '../../../../model/query-result.ts';
import type { MachineBaseline } from '../../../../model/health/health.ts';
import { isUptimeWithin } from '../../../../model/time/age.ts';
import { removeSystemdJob } from '../../../debian/systemd-job.ts';
import { readDependenciesOfStoppedGuests, readQuorumDependencyOnQdevice } from '../../discovery/dependencies.ts';
import type { RoundOutcome } from '../../guest-decisions/actions.ts';
import type { PowerGoal } from '../../guest-decisions/power.ts';
import { readGuestUptimeS } from '../../migration/observe.ts';
import { requestPowerGoal, verifyPowerGoal } from '../../migration/round.ts';
import { createFailurePause, createNotTriedPause, isCanaryAccepted, recordCanaryResult, type TrialObstacle } from './canary-pauses.ts';
import { findWave } from '../../../../engine/journal/turn-waves.ts';
import { rich } from '../../../../model/text/rich-text.ts';
import { startWorkloadsInGuests } from '../../../../engine/health/start-workloads.ts';

export const canaryHandler: StepHandler<CanaryStep, { needsRestart: boolean }> = {
  remember: async (step, context) => {
    if (isCanaryAccepted(step, context)) return { needsRestart: false };
    await assertOnPatchedNode(step, context);
    const uptimeS = await readUptimeS(step, context);
    // Somebody may have stopped it on purpose, so it is not started.
    if (uptimeS === undefined) throw createNotTriedPause(step, describeStoppedCanary(step, context));
    return { needsRestart: !wasRestartedByTurn(step, uptimeS, context) };
  },
  dependencies: async (step, { needsRestart }, context) => {
    const guest = findGuest(step, context);
    if (!needsRestart || guest === undefined || isCanaryAccepted(step, context)) return [];
    const isVoting = providesQuorumVote(guestToMachineIdentity(guest), context.getClusterState());
    return [
      ...(await readLock(step, context)),
      ...(await readDependenciesOfStoppedGuests([guest], context)),
      ...(isVoting ? [await readQuorumDependencyOnQdevice(context)] : []),
    ];
  },
  run: async (step, { needsRestart }, context) => {
    if (!needsRestart || isCanaryAccepted(step, context)) return;
    // The executor ignores windows and alerts for a resumed step that is still waiting, but a canary that has failed is restarted again.
    await requestPowerGoal(buildGoal(step, context), context, () => confirmStepAllowed(step, context));
  },
  probe: async (step, { needsRestart }, context) => {
    if (isCanaryAccepted(step, context)) return { yes: true, detail: `accepted without a working ${step.canary.title}` };
    await assertOnPatchedNode(step, context);
    const restart = needsRestart ? await verifyRestart(step, context) : undefined;
    return restart?.yes === false ? restart : verifyProbes(step, context);
  },
  pollMs: 3000,
  // Only a probe that has seen the restarted canary fail sets this code. Any other timeout says nothing about the updates.
  onTimeout: (step, evidence, advice, _limit, code) =>
    code === 'canary.failed'
      ? createFailurePause(step, 'does not work after its restart', evidence)
      : createNotTriedPause(step, { evidence, remedy: advice ?? 'fix the cause' }),
};

function findGuest({ canary }: CanaryStep, context: RunContext): GuestFacts | undefined {
  return unwrapQueryResultOrThrow(context.getClusterState().guests).find(({ vmid }) => vmid === canary.vmid);
}

/** The run itself may have shut the canary down for the reboot, and then failed to start it. */
function describeStoppedCanary(step: CanaryStep, context: RunContext): TrialObstacle {
  const error = listMovesOfGuest(context.state(), step.canary.vmid).at(-1)?.targetError;
  const start = rich`on ${step.machine}: ${formatGuestStartCommands(findGuest(step, context) ?? step.canary)}`;
  return error === undefined
    ? { evidence: 'it has stopped since the plan was made', remedy: start, isDown: true }
    : { evidence: `the run could not start it: ${error}`, remedy: rich`fix the cause; ${start}`, isDown: true };
}

/** The disruption gate waits for a lock, so that the executor asks for requests and the window again afterwards. */
async function readLock({ machine: node, canary }: CanaryStep, context: RunContext): Promise<readonly QueryResult<MachineDependency>[]> {
  const status = await runQuery(getHostShell(context, node), guestStatusQuery(canary));
  if (status.kind === 'not-here' || status.lock === undefined) return [];
  const fix = rich`make sure that no task is using ${canary.title}, then on ${node}: ${formatUnlockCommand(canary)}`;
  return [knownValue({ kind: 'lock', lock: status.lock, fix, provider: canary.title })];
}

function readUptimeS({ machine: node, canary }: CanaryStep, context: RunContext): Promise<number | undefined> {
  return readGuestUptimeS(getHostShell(context, node), canary);
}

async function assertOnPatchedNode(step: CanaryStep, context: RunContext): Promise<void> {
  const location = (await runQuery(getLocalShell(context), guestLocationsQuery)).find(({ vmid }) => vmid === step.canary.vmid)?.node;
  if (location === step.machine) return;
  throw createNotTriedPause(step, {
    evidence: location === undefined ? 'it no longer exists' : `it is on ${location}`,
    remedy: `bring it back to ${step.machine}`,
  });
}

/** A guest that cannot migrate live has already started on the new packages when it came back. */
function wasRestartedByTurn(step: CanaryStep, uptimeS: number, context: RunContext): boolean {
  const guest = findGuest(step, context);
  const { steps } = context.state();
  // A turn without an upgrade has had the packages from its beginning.
  const change = steps.get(buildNodeStepId(step.machine, 'upgrade')) ?? steps.get(buildNodeStepId(step.machine, 'drain'));
  if (guest === undefined || change?.status !== 'done') return false;
  const method = chooseEvacuationMethod(guest, context.getClusterState(), context.runtime.config);
  return evacuationRestartsGuest(method, guest.kind) && isUptimeWithin(readTimeline(context), uptimeS, change.endedAtMs);
}

function buildGoal({ id, machine: node, canary }: CanaryStep, context: RunContext): PowerGoal & { readonly sinceMs: number } {
  const state = context.state().steps.get(id);
  const sinceMs = state?.status === 'in-flight' ? state.startedAtMs : context.state().lastAtMs;
  return { goal: 'restarted', guest: { ...canary, node }, sinceMs };
}

/** A lock or a lost quorum has made Proxmox VE refuse the command, which can be repeated. */
class RefusedCommandError extends Error {
  override readonly name = 'RefusedCommandError';
}

const refusedRetryDelayMs = 30_000;

async function verifyRestart(step: CanaryStep, context: RunContext): Promise<StepProbeResult> {
  const goal = buildGoal(step, context);
  let isStopped = false;
  const readers = {
    // A canary need not be enrolled for patching, so nothing is asked inside it.
    ignoresShutdown: () => Promise.resolve(false),
    hasNewBootId: async () => {
      const uptimeS = await readUptimeS(step, context);
      isStopped = uptimeS === undefined;
      return uptimeS !== undefined && isUptimeWithin(readTimeline(context), uptimeS, goal.sinceMs);
    },
  };
  try {
    const result = await verifyPowerGoal(goal, context, (failure) => explainFailedJob(failure, step, context), readers);
    if (result.yes) return result;
    // The goal's timeout code is meant for a guest that is being patched. It is set while the guest has not begun to boot.
    const { timeoutCode, ...pending } = result;
    if (timeoutCode === undefined) return pending;
    // `qm reboot` succeeds once the guest has stopped, so a start that fails or a crash shows only in the guest's state.
    return isStopped
      ? { ...pending, evidence: 'it is stopped', timeoutCode: 'canary.failed' }
      : { ...pending, advice: formatShutdownAdvice(step) };
  } catch (error) {
    if (!(error instanceof RefusedCommandError)) throw error;
    return { yes: false, again: true, evidence: error.message, afterMs: refusedRetryDelayMs };
  }
}

function formatShutdownAdvice({ canary }: CanaryStep): string {
  return `shut ${canary.title} down from inside the guest`;
}

async function explainFailedJob(
  { command, job }: Extract<RoundOutcome, { kind: 'job-failed' }>,
  step: CanaryStep,
  context: RunContext,
): Promise<Error> {
  // Without its failed unit, a resumed step requests the restart again.
  await removeSystemdJob(getHostShell(context, step.machine), guestOperationUnitName(step.canary.vmid, context.state().run, 0), 'failed');
  if (didCommandFailBeforeTouchingGuest(job.log)) return new RefusedCommandError(job.cause);
  if (command !== 'start')
    return createNotTriedPause(step, { evidence: `it did not shut down: ${job.cause}`, remedy: formatShutdownAdvice(step) });
  if (!isStartFailureCausedByHost(job.log)) return createFailurePause(step, 'does not start', job.cause);
  return createNotTriedPause(step, { evidence: `${step.machine} cannot start it: ${job.cause}`, remedy: 'fix the cause', isDown: true });
}

async function verifyProbes(step: CanaryStep, context: RunContext): Promise<StepProbeResult> {
  const { machine: node, canary, updates } = step;
  const recorded = context.state().baselines.flatMap(({ turn, guests }) => (turn === node ? guests : []));
  const baselines = recorded.filter(({ vmid }) => vmid === canary.vmid).map(toMachineBaseline);
  const pending = { yes: false, isInterruptible: true } as const;
  if (baselines.some(({ system }) => system?.start !== undefined)) await startWorkloadsInGuests(context);
  const problem = await findProblem(baselines, context);
  if (problem !== undefined) return { ...pending, evidence: problem, timeoutCode: 'canary.failed' };
  if ((await readUptimeS(step, context)) === undefined) return { ...pending, evidence: 'it has stopped', timeoutCode: 'canary.failed' };
  const unproven = baselines.map((baseline) => buildUnprovenBaseline(baseline, step, context)).filter(({ probes }) => probes.length > 0);
  const doubt = await findProblem(unproven, context);
  if (doubt !== undefined) return { ...pending, evidence: `${doubt}, as before its restart` };
  // If somebody has repaired the canary with a downgrade, the failure of the newer version stands.
  const installed = await runQuery(getHostShell(context, node), installedPackagesQuery);
  const tried = updates.filter(({ name, version }) => installed[name] === version);
  await recordCanaryResult(step, tried, undefined, context);
  const probes = buildRecoveryTargets([...baselines, ...unproven], false, context).flatMap(({ expected }) => expected);
  return {
    yes: true,
    detail: `${canary.title} ${probes.length === 0 ? 'has started; it has no working check' : `passes ${probes.join(', ')}`}`,
  };
}

async function findProblem(baselines: readonly MachineBaseline[], context: RunContext): Promise<string | undefined> {
  const [first] = await waitForRecovery(buildRecoveryTargets(baselines, false, context), { purpose: 'report', timeoutMs: 0 }, context);
  return first?.problem.toString();
}

/**
 * Keeps the configured probes that the canary failed before its restart, if the node already had one of the updates then. That update may
 * be the cause, so the canary passes only with them. It does not fail without them, because nobody has seen them work.
 */
function buildUnprovenBaseline(baseline: MachineBaseline, step: CanaryStep, context: RunContext): MachineBaseline {
  const guest = findGuest(step, context);
  const planned = findWave(context.state(), 'before', step.machine)?.steps ?? [];
  const upgraded = planned.flatMap((other) => (other.kind === 'upgrade' ? listUpdates(other.set) : []));
  const isAllNew = step.updates.every((update) => upgraded.some((one) => isSameVersion(one, update)));
  const configured = guest === undefined || isAllNew ? [] : listConfiguredProbes(guest, context);
  return { ...baseline, probes: configured.filter((name) => !baseline.probes.includes(name)) };
}
