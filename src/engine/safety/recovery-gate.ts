/**
 * Records which health probes each guest passes before its restart, and makes the run wait until the guest passes the same probes again.
 */
import { findPostRestartHealthProblem, type ProbeResult } from '../../gates/recovery.ts';
import { formatShortList } from '../../model/text/format.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { formatHealthProblem, type GuestHealthBaseline, type HealthProblem } from '../../model/run/health.ts';
import { PauseError } from '../../model/run/pause.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import { createSemaphore } from '../../ports/semaphore.ts';
import type { RunContext } from '../run-context.ts';
import type { RecoveryProbeTarget } from '../runtime.ts';
import { isTransientError } from '../steps/transient-errors.ts';
import { listGuestProbes, probeGuest } from './guest-probes.ts';
import { minutesToMs } from '../steps/step-limits.ts';
import { defaultMaxPollMs, waitUntil, type PollResult, type Wait } from '../steps/wait.ts';
import { retryTransientErrors } from '../steps/retry.ts';
import { listVmidsAwaitingStart } from '../../model/run/temporary-change.ts';

/** Concurrency is limited, because each ping of a guest agent uses about one CPU second on the node. */
const maxConcurrentProbes = 4;
const pollMs = 5000;
const baselineAttempts = 3;
const baselineTimeoutMs = 2 * 60_000;
/** Most guests boot within this time. */
const warnAfterMs = 2 * 60_000;

/**
 * Probes the guests before their restart and journals the results as a baseline. A guest that already has a baseline is skipped, because it
 * may have restarted before the run was resumed.
 *
 * @param turn - The name of the node or machine whose update restarts the guests.
 * @throws PauseError if a guest's node cannot be queried.
 */
export async function recordGuestHealthBaselines(turn: string, guests: readonly GuestFacts[], context: RunContext): Promise<void> {
  const { config } = context.runtime;
  const recorded = new Set(getBaselines(turn, context).map(({ vmid }) => vmid));
  const candidates = guests.filter((guest) => !recorded.has(guest.vmid) && listGuestProbes(guest, config).length > 0);
  const baselines = await mapLimited(candidates, async (guest): Promise<GuestHealthBaseline> => {
    const named = { vmid: guest.vmid, kind: guest.kind, title: formatGuestTitle(guest) };
    const retry = {
      timeoutMs: baselineTimeoutMs,
      headline: `${named.title} cannot be checked before its restart`,
      advice: `on ${guest.node}: qm agent ${guest.vmid} ping; then: proxroll resume`,
    };
    let address: string | undefined;
    const listPassing = async (probes: readonly string[]): Promise<readonly string[]> => {
      const probed = await retryTransientErrors(retry, () => probeGuest(named, probes, address, context), context);
      address = probed.address ?? address;
      return probed.results.flatMap(({ name, failure }) => (failure === undefined ? [name] : []));
    };
    const probes = await listProbesPassingAtBaseline(listGuestProbes(guest, config), listPassing, context);
    return { ...named, probes, ...omitUndefined({ address }) };
  });
  if (baselines.length > 0) await context.record({ type: 'guests.probed', turn, guests: baselines });
}

/**
 * Returns the probes that pass at least once in a few attempts. A probe that is missing from a baseline is never required again, so a
 * single timeout on a busy machine must not remove it.
 *
 * @param listPassing - Runs the given probes, and returns those that pass.
 */
export function listProbesPassingAtBaseline(
  probes: readonly string[],
  listPassing: (probes: readonly string[]) => Promise<readonly string[]>,
  context: RunContext,
): Promise<readonly string[]> {
  let failing = probes;
  let attempts = 0;
  const poll = async (): Promise<PollResult<readonly string[]>> => {
    const passed = await listPassing(failing);
    failing = failing.filter((probe) => !passed.includes(probe));
    const value = probes.filter((probe) => !failing.includes(probe));
    if (failing.length === 0 || ++attempts === baselineAttempts) return { value };
    return { waitingFor: `a health probe to pass: ${failing.join(', ')}`, onTimeout: () => value };
  };
  return waitUntil({ purpose: 'precondition', timeoutMs: Number.POSITIVE_INFINITY, pollMs, poll }, context);
}

function getBaselines(turn: string, context: RunContext): readonly GuestHealthBaseline[] {
  return context.state().baselines.flatMap((recorded) => (recorded.turn === turn ? recorded.guests : []));
}

/**
 * Waits until the guests that were restarted while patching a node or machine pass the same health probes as before.
 *
 * @param turn - The name of that node or machine.
 * @param stoppedVmids - The guests that are meant to be down for now.
 * @throws PauseError if the guests do not recover in time, or if a user asks for a pause.
 * @throws CancelRequestedError if a user cancels the run.
 */
export async function waitForRestartedGuestsOrPause(
  turn: string,
  context: RunContext,
  stoppedVmids: readonly number[] = [],
): Promise<void> {
  const timeoutMs = minutesToMs(context.runtime.config.deadlines.rejoin);
  const ignored = [...context.state().acceptedDown, ...stoppedVmids];
  const baselines = getBaselines(turn, context).filter(({ vmid }) => !ignored.includes(vmid));
  const notice = { subject: turn, afterMs: warnAfterMs, cleared: 'its guests answer again' };
  const targets = buildGuestRecoveryProbeTargets(baselines, context);
  const problems = await waitForRecovery(targets, { purpose: 'precondition', timeoutMs, notice }, context);
  if (problems.length === 0) return;
  const silent = baselines.filter(({ title }) => problems.some(({ subject }) => subject === title));
  const [does, it] = silent.length === 1 ? ['does', 'it'] : ['do', 'them'];
  throw new PauseError('guest.unresponsive', {
    headline: `${formatShortList(silent.map(({ title }) => title))} ${does} not answer after the restart for ${turn}`,
    evidence: problems.map(formatHealthProblem).join('; '),
    advice: (retry) => `bring ${it} back first, because ${retry} continues the run without waiting for ${it} again`,
    guestsDown: silent.map(({ vmid }) => vmid),
  });
}

/**
 * Lists the guests that must recover after a restart. A guest is omitted if it passed no probe before, or if its own update has already
 * failed.
 */
export function buildGuestRecoveryProbeTargets(
  baselines: readonly GuestHealthBaseline[],
  context: RunContext,
): readonly RecoveryProbeTarget[] {
  const failed = new Set(context.state().nodesDone.flatMap((done) => (done.failed === true ? [done.node] : [])));
  return baselines
    .filter(({ title, probes }) => probes.length > 0 && !failed.has(title))
    .map((guest) => ({
      subject: guest.title,
      expected: guest.probes,
      probe: async () => (await probeGuest(guest, guest.probes, guest.address, context)).results,
    }));
}

/**
 * Returns false if a guest that the run has stopped or restarted is not back in service. A guest that the user has accepted as down, by
 * resuming the run, is probed again, because it may have been repaired during the pause.
 */
export async function hasGuestRecovered(vmid: number, context: RunContext): Promise<boolean> {
  const { temporaryChanges, acceptedDown, baselines } = context.state();
  if (listVmidsAwaitingStart(temporaryChanges).includes(vmid)) return false;
  if (!acceptedDown.includes(vmid)) return true;
  const own = baselines.flatMap(({ guests }) => guests.filter((guest) => guest.vmid === vmid));
  const [target] = buildGuestRecoveryProbeTargets(own, context);
  return target !== undefined && (await findProblem(target)) === undefined;
}

/**
 * Probes the targets until all have recovered or the wait ends.
 *
 * @returns The problems that remain.
 */
export function waitForRecovery(
  targets: readonly RecoveryProbeTarget[],
  wait: Pick<Wait<unknown>, 'purpose' | 'timeoutMs' | 'notice'>,
  context: RunContext,
): Promise<readonly HealthProblem[]> {
  let open = targets;
  const poll = async (): Promise<PollResult<readonly HealthProblem[]>> => {
    const verdicts = await mapLimited(open, findProblem);
    const problems = verdicts.flatMap((problem) => problem ?? []);
    if (problems.length === 0) return { value: problems };
    open = open.filter((_, index) => verdicts[index] !== undefined);
    const waitingFor = `restarted guests: ${problems.map(formatHealthProblem).join('; ')}`;
    return { waitingFor, advice: 'check their consoles', onTimeout: () => problems };
  };
  return waitUntil({ ...wait, pollMs, maxPollMs: defaultMaxPollMs, poll }, context);
}

async function findProblem(target: RecoveryProbeTarget): Promise<HealthProblem | undefined> {
  return findPostRestartHealthProblem({ ...target, observed: await observe(target) });
}

async function observe(target: RecoveryProbeTarget): Promise<QueryResult<readonly ProbeResult[]>> {
  try {
    return knownValue(await target.probe());
  } catch (error) {
    if (error instanceof PauseError) return unknownValue(error.reason.evidence);
    if (!isTransientError(error)) throw error;
    return unknownValue(error.message);
  }
}

function mapLimited<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<readonly R[]> {
  const limit = createSemaphore(maxConcurrentProbes);
  return Promise.all(
    items.map(async (item) => {
      const release = await limit.acquire();
      return work(item).finally(release);
    }),
  );
}
