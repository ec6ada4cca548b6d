import { getHostShell, type RunContext } from '../context/run-context.ts';
import { fetchPendingCves } from './pending-cves.ts';
import { findPlannedTurn } from '../../model/plan/plan.ts';

/**
 * Reads the CVEs of a machine's planned updates from the archives that the run has just downloaded. Once they are installed, apt no longer
 * knows what they fix. No guest has stopped yet, and no snapshot is ageing.
 */
export async function readDownloadedChangelogs(machine: string, context: RunContext): Promise<void> {
  const { nodePlans = [], machines = [] } = context.state().plan ?? {};
  const set = findPlannedTurn({ nodePlans, machines }, machine)?.set;
  if (set === undefined || set.isDowngrade === true || context.stop.aborted) return;
  // A machine that hangs must not keep the service from stopping in time.
  const done = new AbortController();
  const stopped = new Promise((resolve) => context.stop.addEventListener('abort', resolve, { signal: done.signal }));
  await Promise.race([fetchPendingCves(getHostShell(context, machine), set.changes, context.runtime.ports, 0), stopped]).finally(() =>
    done.abort(),
  );
}
