/**
 * Starts again what ran in a machine before its restart, and does not start at boot. Whatever does not come up is reported by the
 * comparison with the machine's baseline.
 */
import { summarizeCommandOutput, type HostShell } from '../../clients/core/command.ts';
import { runQueries } from '../../clients/core/query.ts';
import { bootIdAndPid1StartTimeQuery, dataFileSystemMountsQuery } from '../../clients/linux/os-facts.ts';
import { startWorkloadCommand } from '../../clients/linux/start-workload.ts';
import { hasBootedQuery } from '../../clients/linux/systemd/systemd.ts';
import { shellProbe, type GuestHealthBaseline } from '../../model/health/health.ts';
import { listDueStarts, listRepeatedStarts, listStartedByHand } from '../../model/health/started-by-hand.ts';
import { formatWorkload, listKnownWorkloads, parseWorkload, type Workload } from '../../model/health/workload.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { listVmidsAwaitingStart } from '../../model/run/temporary-change.ts';
import { formatShortList } from '../../model/text/format.ts';
import type { RunContext } from '../context/run-context.ts';
import { isTransientError, unwrapQueryResultOrThrow } from '../errors/transient-errors.ts';
import { waitUntil, type PollResult } from '../waiting/wait.ts';
import { buildRecoveryTargets, toMachineBaseline } from './baselines.ts';
import { connectToMachine } from './health-probes.ts';
import { readWorkloads, workloadQueries } from './read-workloads.ts';

declare module '../context/per-run-state.ts' {
  interface PerRunState {
    /** What has been started in each boot of each machine. */
    workloadStarts?: Map<string, { readonly attempted: Set<string>; readonly last: readonly Workload[]; readonly atMs: number }>;
  }
}

/** A script may start the same things during the boot, so it goes first. A boot that takes longer than this may never end. */
export const maxBootWaitMs = 2 * 60_000;
const timeoutMs = 5 * 60_000;

export interface RestartedMachine {
  readonly title: string;
  readonly hostShell: HostShell;
  /** Identifies its present boot. */
  readonly start: string;
}

export interface StartCandidates {
  /** What was started by hand, and may be started now. */
  readonly due: readonly Workload[];
  /** What ran before the restart, and may be started if it needs one of those. */
  readonly before: readonly Workload[];
  readonly current: readonly Workload[];
}

/**
 * @returns True if it has started anything, which makes earlier readings stale, or is about to.
 * @throws ShellError
 */
export async function startWorkloads(
  machine: RestartedMachine,
  { due, before, current }: StartCandidates,
  context: RunContext,
): Promise<boolean> {
  const { title: subject, hostShell, start } = machine;
  const { clock } = context.runtime.ports;
  const starts = (context.perRun.workloadStarts ??= new Map());
  const key = `${subject} ${start}`;
  const { attempted = new Set<string>(), last = [], atMs = 0 } = starts.get(key) ?? {};
  const first = due.filter((workload) => !attempted.has(formatWorkload(workload)));
  const open = first.length > 0 ? first : listRepeatedStarts(before, current, { started: last, elapsedMs: clock.elapsed() - atMs });
  if (open === 'wait' || open.length === 0) return open === 'wait';
  await context.record({ type: 'workloads.starting', subject, workloads: open.map(({ kind, name }) => ({ kind, name })) });
  for (const workload of open) {
    const result = await hostShell.shell.run(hostShell.host, startWorkloadCommand(workload));
    starts.set(key, { attempted: attempted.add(formatWorkload(workload)), last: open, atMs: clock.elapsed() });
    if (result.exitCode === 0) continue;
    const headline = `${formatWorkload(workload)} could not be started again (${summarizeCommandOutput(result)})`;
    await context.record({ type: 'warned', subject, headline, advice: 'fix that, and start it by hand' });
  }
  return true;
}

/**
 * Covers the guests that have restarted for a node or another machine. It runs no command if none had anything that was started by hand.
 *
 * @param ignoredVmids - The guests that are known to be down.
 */
export async function startWorkloadsInGuests(context: RunContext, ignoredVmids: readonly number[] = []): Promise<void> {
  const { baselines, acceptedDown, temporaryChanges } = context.state();
  const ignored = [...ignoredVmids, ...acceptedDown, ...listVmidsAwaitingStart(temporaryChanges)];
  const mayEnter = (guest: GuestHealthBaseline): boolean =>
    buildRecoveryTargets([toMachineBaseline(guest)], false, context).some(({ expected }) => expected.includes(shellProbe));
  const open = new Set(
    baselines
      .flatMap(({ guests }) => guests)
      .filter((one) => one.system?.start !== undefined && !ignored.includes(one.vmid) && mayEnter(one)),
  );
  const poll = async (waitedMs: number): Promise<PollResult<void>> => {
    for (const guest of open) {
      try {
        if (await advanceGuest(guest, waitedMs, context)) open.delete(guest);
      } catch (error) {
        // The guest may still be booting. The recovery gate reports one that never answers.
        if (!isTransientError(error)) throw error;
      }
    }
    const waitingFor = `the boot of ${formatShortList([...open].map(({ title }) => title))}`;
    return open.size === 0 ? { value: undefined } : { waitingFor, onTimeout: () => undefined };
  };
  if (open.size > 0) await waitUntil({ purpose: 'report', timeoutMs, pollMs: 5000, poll }, context);
}

/** Returns true once nothing is left to start. A missing file system is awaited, because an application would take its empty folder for new. */
async function advanceGuest(guest: GuestHealthBaseline, waitedMs: number, context: RunContext): Promise<boolean> {
  const { title, system: { start: earlierStart, workloads = [], mounts = [], nofailShares = [] } = {} } = guest;
  const hostShell = await connectToMachine(toMachineBaseline(guest), context);
  const queries = { ...workloadQueries, start: bootIdAndPid1StartTimeQuery, booted: hasBootedQuery, mounts: dataFileSystemMountsQuery };
  const facts = await runQueries(hostShell, queries);
  const start = unwrapQueryResultOrThrow(facts.start);
  if (start === earlierStart) return true;
  if (!valueOrDefault(facts.booted, true) && waitedMs < maxBootWaitMs) return false;
  const before = workloads.map(parseWorkload);
  const startedByHand = listStartedByHand(before);
  const reading = await readWorkloads(
    hostShell,
    facts,
    before.filter((one) => one.kind === 'container' || startedByHand.includes(one)),
  );
  const current = listKnownWorkloads(reading);
  const due = listDueStarts(startedByHand, current);
  if (due.length > 0 && [...mounts, ...nofailShares].some((path) => !unwrapQueryResultOrThrow(facts.mounts).includes(path))) return false;
  if (await startWorkloads({ title, hostShell, start }, { due, before, current }, context)) return false;
  return startedByHand.every(({ kind }) => reading[kind].known);
}
