/** Records what works in each guest before its restart, and holds further nodes back until everything that it has disrupted works as before. */
import { Semaphore } from 'async-mutex';
import { findPostRestartHealthProblem, type ProbeResult, type Regression } from '../../gates/machine-health/recovery.ts';
import { defaultVoteLossDelayMs } from '../../gates/disruption/routers.ts';
import { formatShortList } from '../../model/text/format.ts';
import { getGuestSettings } from '../../config/machine-settings.ts';
import { isGuestEnrolled } from '../../gates/machine-health/health-baseline.ts';
import { isKnownToBeRunning, type GuestFacts } from '../../model/guests/guest.ts';
import {
  describeInterruption,
  formatHealthProblem,
  type GuestHealthBaseline,
  type HealthProblem,
  type MachineBaseline,
  shellProbe,
  type UnrecoveredGuest,
} from '../../model/health/health.ts';
import { PauseError } from '../../model/run/pause.ts';
import { knownValue, unknownValue, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import type { RunContext } from '../context/run-context.ts';
import type { RecoveryProbeTarget } from '../context/runtime.ts';
import { isTransientError } from '../errors/transient-errors.ts';
import { buildRecoveryTargets, listNodeBaselines, listRunBaselines, omitRecordedDoubts, toMachineBaseline } from './baselines.ts';
import { connectToMachine, takeGuestBaseline, type ShareServerLocator } from './health-probes.ts';
import { mountMissedShares, type ShareClient } from './missed-shares.ts';
import { readServedResources } from './served-resources.ts';
import type { MachineIdentity } from '../../gates/disruption/dependencies.ts';
import { minutesToMs } from '../waiting/step-timeouts-and-attempts.ts';
import { defaultMaxPollMs, waitForDuration, waitUntil, type PollResult, type Wait } from '../waiting/wait.ts';
import { listVmidsAwaitingStart } from '../../model/run/temporary-change.ts';
import { rich } from '../../model/text/rich-text.ts';
import { listGuestsDisruptedByStep } from '../../gates/disruption/disrupted-machines.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Step } from '../../model/plan/step.ts';
import { startWorkloadsInGuests } from './start-workloads.ts';

/** Concurrency is limited, because each ping of a guest agent uses about one CPU second on the node. */
const maxConcurrentProbes = 4;
const pollMs = 5000;
/** A target that has passed is probed again after this time, because it may break while the run waits for the others. */
const maxPassAgeMs = 60_000;
/** Most guests boot within this time. */
const warnAfterMs = 2 * 60_000;

/**
 * Probes the guests before their restart and journals the results as a baseline. A guest that already has a baseline is skipped, because it
 * may have restarted before the run was resumed.
 *
 * @param turn - The name of the node or machine whose update restarts the guests.
 * @param listServers - Lists the storage servers that run in a guest, if the cluster state does not show them.
 * @throws PauseError if a guest's node cannot be queried.
 */
export async function recordGuestHealthBaselines(
  turn: string,
  guests: readonly GuestFacts[],
  context: RunContext,
  listServers: (guest: GuestFacts) => readonly string[] = () => [],
  locateShareServers?: ShareServerLocator,
): Promise<void> {
  const recorded = new Set(getBaselines(turn, context).map(({ vmid }) => vmid));
  const candidates = guests.filter(({ vmid }) => !recorded.has(vmid));
  const baselines = (
    await mapLimited(candidates, (guest) => takeGuestBaseline(guest, context, listServers(guest), locateShareServers))
  ).flatMap((baseline) => baseline ?? []);
  if (baselines.length > 0) await context.record({ type: 'guests.probed', turn, guests: baselines });
  for (const { vmid } of candidates) (context.perRun.probedVmids ??= new Set()).add(vmid);
}

/**
 * Journals the baselines of the guests that a step interrupts and that the run has not probed, because they have started since the turn was
 * planned.
 *
 * @returns True if a baseline was taken, which makes earlier answers stale.
 * @throws PauseError if a guest's node cannot be queried.
 */
export async function recordLateGuestBaselines(step: Step, cluster: ClusterState, context: RunContext): Promise<boolean> {
  const { plan, baselines } = context.state();
  const probed = new Set([...(context.perRun.probedVmids ?? []), ...baselines.flatMap(({ guests }) => guests.map(({ vmid }) => vmid))]);
  const late = listGuestsDisruptedByStep(step, cluster, plan, context.runtime.config).filter(({ vmid }) => !probed.has(vmid));
  await recordGuestHealthBaselines(step.machine, late, context);
  return context.state().baselines.length > baselines.length;
}

/** Journals the storages and shares that a node serves, such as those of a backup server that is installed on it. */
export async function recordNodeBaseline(node: MachineIdentity, context: RunContext): Promise<void> {
  if (listNodeBaselines(context).some(({ title }) => title === node.name)) return;
  const served = await readServedResources(node, context);
  if (Object.keys(served).length > 0) await context.record({ type: 'guests.probed', turn: node.name, guests: [], served });
}

/**
 * Journals the baselines of the VMs that migrate live and have `checks`. Such a VM can hang, or lose its network on the patched node. Others
 * are not probed, because asking every VM's agent before each node would cost more than the rest of the run.
 *
 * @throws PauseError if a guest's node cannot be queried.
 */
export async function recordMigratedGuestBaselines(turn: string, guests: readonly GuestFacts[], context: RunContext): Promise<void> {
  const { config } = context.runtime;
  const recorded = new Set(getBaselines(turn, context).map(({ vmid }) => vmid));
  const hasChecks = (guest: GuestFacts) => isGuestEnrolled(guest, config) && getGuestSettings(config, guest).checks.length > 0;
  const candidates = guests.filter((guest) => !recorded.has(guest.vmid) && hasChecks(guest));
  const baselines = (await mapLimited(candidates, (guest) => takeGuestBaseline(guest, context))).flatMap((baseline) =>
    baseline === undefined ? [] : [{ ...baseline, isMigratedLive: true as const }],
  );
  if (baselines.length > 0) await context.record({ type: 'guests.probed', turn, guests: baselines });
}

function getBaselines(turn: string, context: RunContext): readonly GuestHealthBaseline[] {
  return context.state().baselines.flatMap((recorded) => (recorded.turn === turn ? recorded.guests : []));
}

/**
 * Waits until the guests that were restarted while patching a node or machine work as before.
 *
 * @param turn - The name of that node or machine.
 * @param stoppedVmids - The guests that are meant to be down for now.
 * @param failedVmids - The guests that have failed to start. They count as problems, but are not waited for.
 * @throws PauseError if the guests do not recover in time, or if a user asks for a pause.
 * @throws CancelRequestedError if a user cancels the run.
 */
export async function waitForRestartedGuestsOrPause(
  turn: string,
  context: RunContext,
  stoppedVmids: readonly number[] = [],
  failedVmids: readonly number[] = [],
): Promise<void> {
  const baselines = await prepareRestartedGuests(turn, stoppedVmids, context);
  const formatHeadline = (names: string, isOne: boolean) =>
    `${names} ${isOne ? 'has' : 'have'} not recovered from the ${describeInterruption(baselines)} for ${turn}`;
  const failed = baselines.filter(({ vmid }) => failedVmids.includes(vmid)).map(({ title }) => title);
  await waitForBaselinesOrPause(turn, baselines.map(toMachineBaseline), formatHeadline, context, failed);
}

/** Waits like `waitForRestartedGuestsOrPause`, but returns the guests that do not recover in time. */
export async function listUnrecoveredGuests(
  turn: string,
  context: RunContext,
  stoppedVmids: readonly number[],
): Promise<readonly UnrecoveredGuest[]> {
  const baselines = await prepareRestartedGuests(turn, stoppedVmids, context);
  const problems = await waitForBaselines(turn, baselines.map(toMachineBaseline), context);
  return baselines.filter(({ title }) => problems.some(({ subject }) => subject === title)).map(({ vmid, title }) => ({ vmid, title }));
}

/** Brings back the shares and workloads that the restarted guests have missed, and returns the baselines that they have to pass. */
async function prepareRestartedGuests(
  turn: string,
  stoppedVmids: readonly number[],
  context: RunContext,
): Promise<readonly GuestHealthBaseline[]> {
  const ignored = [...context.state().acceptedDown, ...stoppedVmids];
  const baselines = getBaselines(turn, context).filter(({ vmid }) => !ignored.includes(vmid));
  await mountMissedShares(
    turn,
    baselines.flatMap((baseline) => toShareClient(baseline, context) ?? []),
    context,
  );
  await startWorkloadsInGuests(context, stoppedVmids);
  // corosync goes on counting the quorum device for a while after its router has stopped.
  if (baselines.some(({ qdeviceNodes }) => qdeviceNodes !== undefined))
    await waitForDuration(context.getClusterState().voteLossDelayMs ?? defaultVoteLossDelayMs, context);
  return baselines;
}

/** Returns `undefined` for a guest that has not been restarted, or that the run may no longer enter. */
function toShareClient(guest: GuestHealthBaseline, context: RunContext): ShareClient | undefined {
  const { vmid, title, system = {}, shareServers, isMigratedLive } = guest;
  if (isMigratedLive === true || listVmidsAwaitingStart(context.state().temporaryChanges).includes(vmid)) return undefined;
  const baseline = toMachineBaseline(guest);
  if (!buildRecoveryTargets([baseline], false, context).some(({ expected }) => expected.includes(shellProbe))) return undefined;
  return {
    title,
    shares: system.bootShares ?? [],
    awaitsBoot: system.booted === true,
    hasGuestServer: shareServers !== undefined,
    connect: () => connectToMachine(baseline, context),
  };
}

/**
 * Compares everything that the run has disrupted so far with its baseline again, because damage may show only after a turn has ended. A
 * guest that is not running is left to the final check, because the administrator may have stopped it.
 *
 * @param nextNode - The node whose turn is about to begin.
 * @returns True if the run had to wait, which makes earlier answers stale.
 * @throws PauseError or CancelRequestedError.
 */
export async function verifyEarlierTurnsOrPause(nextNode: string, context: RunContext): Promise<boolean> {
  const { acceptedDown, acceptedUnhealthyNodes = [], temporaryChanges } = context.state();
  const ignored = [...acceptedDown, ...listVmidsAwaitingStart(temporaryChanges)];
  const running = valueOrDefault(context.getClusterState().guests, []).filter(isKnownToBeRunning);
  const nodes = context.getClusterState().nodes.filter(({ name, online }) => online && !acceptedUnhealthyNodes.includes(name));
  const baselines = omitRecordedDoubts(listRunBaselines(context), context).filter(({ title, guest }) =>
    guest === undefined
      ? nodes.some(({ name }) => name === title)
      : running.some(({ vmid }) => vmid === guest.vmid && !ignored.includes(vmid)),
  );
  const verdicts = await mapLimited(buildRecoveryTargets(baselines, false, context), findProblem);
  const suspects = baselines.filter(({ title }) => verdicts.some((problem) => problem?.subject === title));
  const formatHeadline = (names: string, isOne: boolean) =>
    `${names} no longer ${isOne ? 'works' : 'work'} as before the run, so ${nextNode} was not started`;
  await waitForBaselinesOrPause(nextNode, suspects, formatHeadline, context);
  return suspects.length > 0;
}

function waitForBaselines(
  turn: string,
  baselines: readonly MachineBaseline[],
  context: RunContext,
  failedTitles: readonly string[] = [],
): Promise<readonly HealthProblem[]> {
  const timeoutMs = minutesToMs(context.runtime.config.deadlines.rejoin);
  const notice = { subject: turn, afterMs: warnAfterMs, cleared: 'its guests answer again' };
  const wait = { purpose: 'precondition', timeoutMs, notice, reportsTimeout: true } as const;
  return waitForRecovery(buildRecoveryTargets(baselines, false, context), wait, context, failedTitles);
}

async function waitForBaselinesOrPause(
  turn: string,
  baselines: readonly MachineBaseline[],
  formatHeadline: (names: string, isOne: boolean) => string,
  context: RunContext,
  failedTitles: readonly string[] = [],
): Promise<void> {
  const problems = await waitForBaselines(turn, baselines, context, failedTitles);
  if (problems.length === 0) return;
  const damaged = baselines.filter(({ title }) => problems.some(({ subject }) => subject === title));
  const unhealthyNodes = damaged.flatMap(({ title, guest }) => (guest === undefined ? [title] : []));
  const it = damaged.length === 1 ? 'it' : 'them';
  throw new PauseError('guest.unresponsive', {
    headline: formatHeadline(formatShortList(damaged.map(({ title }) => title)), damaged.length === 1),
    evidence: problems.map(formatHealthProblem).join('; '),
    advice: (retry) => rich`repair ${it}, then: ${retry} (the run does not wait for ${it} again)`,
    guestsDown: damaged.flatMap(({ guest }) => guest?.vmid ?? []),
    ...(unhealthyNodes.length === 0 ? {} : { unhealthyNodes }),
  });
}

/**
 * Returns false if a guest that the run has stopped or restarted is not back in service. A guest that the user has accepted as down, by
 * resuming the run, is probed again, because it may have been repaired during the pause.
 */
export async function hasGuestRecovered(vmid: number, context: RunContext): Promise<boolean> {
  const { temporaryChanges, acceptedDown } = context.state();
  if (listVmidsAwaitingStart(temporaryChanges).includes(vmid)) return false;
  if (!acceptedDown.includes(vmid)) return true;
  const own = listRunBaselines(context).filter(
    ({ guest, probes, storages }) => guest?.vmid === vmid && (probes.length > 0 || storages !== undefined),
  );
  const [target] = buildRecoveryTargets(own, false, context);
  return target !== undefined && (await findProblem(target)) === undefined;
}

/**
 * Probes the targets until all have recovered or the wait ends.
 *
 * @param failedTitles - The targets whose problems are no reason to keep waiting.
 * @returns The problems that remain.
 */
export function waitForRecovery(
  targets: readonly RecoveryProbeTarget[],
  wait: Pick<Wait<unknown>, 'purpose' | 'timeoutMs' | 'notice' | 'reportsTimeout'>,
  context: RunContext,
  failedTitles: readonly string[] = [],
): Promise<readonly HealthProblem[]> {
  const passedAtMs = new Map<RecoveryProbeTarget, number>();
  const poll = async (waitedMs: number): Promise<PollResult<readonly HealthProblem[]>> => {
    const open = targets.filter((target) => waitedMs - (passedAtMs.get(target) ?? -Infinity) >= maxPassAgeMs);
    const verdicts = await mapLimited(open, findProblem);
    const problems = verdicts.flatMap((problem) => problem ?? []);
    const awaited = problems.filter(({ subject }) => !failedTitles.includes(subject));
    if (awaited.length === 0) return { value: problems };
    for (const target of open.filter((_, index) => verdicts[index] === undefined)) passedAtMs.set(target, waitedMs);
    const waitingFor = `restarted guests: ${awaited.map(formatHealthProblem).join('; ')}`;
    return { waitingFor, advice: 'check their consoles', onTimeout: () => problems };
  };
  return waitUntil({ ...wait, pollMs, maxPollMs: defaultMaxPollMs, poll }, context);
}

async function findProblem(target: RecoveryProbeTarget): Promise<HealthProblem | undefined> {
  return findPostRestartHealthProblem({ ...target, observed: await observe(target) });
}

async function observe(target: RecoveryProbeTarget): Promise<QueryResult<readonly (ProbeResult | Regression)[]>> {
  try {
    return knownValue(await target.probe());
  } catch (error) {
    if (error instanceof PauseError) return unknownValue(error.reason.evidence);
    if (!isTransientError(error)) throw error;
    return unknownValue(error.message);
  }
}

function mapLimited<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<readonly R[]> {
  const limit = new Semaphore(maxConcurrentProbes);
  return Promise.all(items.map((item) => limit.runExclusive(() => work(item))));
}
