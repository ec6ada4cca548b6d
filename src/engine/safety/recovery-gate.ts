/**
 * Records which health probes each guest passes before its restart, and makes the run wait until the guest passes the same probes again.
 */
import { findPostRestartHealthProblem, type ProbeResult } from '../../gates/recovery.ts';
import { formatShortList, formatDuration } from '../../model/text/format.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { formatHealthProblem, type GuestHealthBaseline, type HealthProblem } from '../../model/run/health.ts';
import { PauseError } from '../../model/run/pause.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import { createSemaphore } from '../../ports/semaphore.ts';
import type { RunContext } from '../run-context.ts';
import { createUserRequestedPauseError, CancelRequestedError } from '../lifecycle/control-requests.ts';
import { isTransientError } from '../steps/transient-errors.ts';
import { listGuestProbes, probeGuest } from './guest-probes.ts';
import { retractRunWarning, type WarningEvent } from '../steps/unresponsive-hosts.ts';
import { minutesToMs } from '../steps/step-limits.ts';
import { getPollIntervalMs, retryTransientErrors } from '../steps/waiting.ts';

export interface RecoveryProbeTarget {
  readonly subject: string;
  readonly expected: readonly string[];
  probe(): Promise<readonly ProbeResult[]>;
}

/** Concurrency is limited, because each ping of a guest agent uses about one CPU second on the node. */
const maxConcurrentProbes = 4;
const pollMs = 5000;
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
  const { config, ports } = context.runtime;
  const recorded = new Set(getBaselines(turn, context).map(({ vmid }) => vmid));
  const candidates = guests.filter((guest) => !recorded.has(guest.vmid) && listGuestProbes(guest, config).length > 0);
  const baselines = await mapLimited(candidates, async (guest): Promise<GuestHealthBaseline> => {
    const named = { vmid: guest.vmid, kind: guest.kind, title: formatGuestTitle(guest) };
    const wait = {
      clock: ports.clock,
      timeoutMs: baselineTimeoutMs,
      stop: context.stop,
      what: `${named.title} cannot be checked before its restart`,
      next: `on ${guest.node}: qm agent ${guest.vmid} ping; then: proxroll resume`,
      onLongWait: () => Promise.resolve(),
    };
    const { results, address } = await retryTransientErrors(wait, () =>
      probeGuest(named, listGuestProbes(guest, config), undefined, context),
    );
    return {
      ...named,
      probes: results.filter(({ failure }) => failure === undefined).map(({ name }) => name),
      ...omitUndefined({ address }),
    };
  });
  if (baselines.length > 0) await context.record({ type: 'guests.probed', turn, guests: baselines });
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
  const { clock } = context.runtime.ports;
  const timeoutMs = minutesToMs(context.runtime.config.deadlines.rejoin);
  const ignored = [...context.state().acceptedDown, ...stoppedVmids];
  const baselines = getBaselines(turn, context).filter(({ vmid }) => !ignored.includes(vmid));
  const beganMs = clock.elapsed();
  let warning: WarningEvent | undefined;
  const problems = await waitForRecovery(buildGuestRecoveryProbeTargets(baselines, context), timeoutMs, context, async (open) => {
    const waitedFor = open.map(formatHealthProblem).join('; ');
    const request = await context.readControlRequest();
    if (request === 'stop') throw new CancelRequestedError(`the run was cancelled while waiting for ${waitedFor}`);
    if (request === 'pause' || context.stop.aborted) throw createUserRequestedPauseError(`it waited for ${waitedFor}`);
    if (warning !== undefined || clock.elapsed() - beganMs < warnAfterMs) return;
    const what = `the run will wait up to ${formatDuration(timeoutMs)} for restarted guests: ${waitedFor}`;
    warning = { type: 'warned', subject: turn, what, next: 'check their consoles' };
    await context.record(warning);
  });
  if (problems.length === 0) return retractRunWarning(warning, 'its guests answer again', context);
  const silent = baselines.filter(({ title }) => problems.some(({ subject }) => subject === title));
  const [does, it] = silent.length === 1 ? ['does', 'it'] : ['do', 'them'];
  throw new PauseError('guest.unresponsive', {
    what: `${formatShortList(silent.map(({ title }) => title))} ${does} not answer after the restart for ${turn}`,
    seen: problems.map(formatHealthProblem).join('; '),
    next: (retry) => `bring ${it} back first, because ${retry} continues the run without waiting for ${it} again`,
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
 * Probes the targets until all have recovered, the timeout expires, or the process is stopped.
 *
 * @param onWait - Called before each wait, and may end the waiting by throwing.
 * @returns The problems that remain.
 */
export async function waitForRecovery(
  targets: readonly RecoveryProbeTarget[],
  timeoutMs: number,
  context: RunContext,
  onWait?: (problems: readonly HealthProblem[]) => Promise<void>,
): Promise<readonly HealthProblem[]> {
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  for (let open = targets; ;) {
    const verdicts = await mapLimited(open, async (target) => findPostRestartHealthProblem({ ...target, observed: await observe(target) }));
    const problems = verdicts.flatMap((problem) => problem ?? []);
    const waitedMs = clock.elapsed() - beganMs;
    if (problems.length === 0 || waitedMs >= timeoutMs) return problems;
    await onWait?.(problems);
    if (context.stop.aborted) return problems;
    open = open.filter((_, index) => verdicts[index] !== undefined);
    await clock.sleep(getPollIntervalMs(waitedMs, pollMs), context.stop);
  }
}

async function observe(target: RecoveryProbeTarget): Promise<QueryResult<readonly ProbeResult[]>> {
  try {
    return knownValue(await target.probe());
  } catch (error) {
    if (error instanceof PauseError) return unknownValue(error.reason.seen);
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
