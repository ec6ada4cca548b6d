/** Decides whether a run resumes after its service was killed. The unit resumes the run if the resume marker is still there afterwards. */
import { z } from 'zod';
import { runQuery } from '../../clients/core/query.ts';
import { isShuttingDownQuery } from '../../clients/linux/systemd/systemd.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { Ports } from '../../ports/ports.ts';
import { Journal } from '../journal/journal.ts';
import { isRunOver, type RunState } from '../journal/run-state.ts';
import { readResumeMarker, removeResumeMarker } from '../stored-runs/stored-runs.ts';
import { readJsonFile } from '../state-files/json-file.ts';
import type { RunEventListener } from '../context/run-context.ts';
import { createUserRequestedPauseError } from '../requests/control-requests.ts';
import { pauseWithoutClusterLock } from './pause-without-lock.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

const maxAutomaticResumes = 3;

export type KilledServiceOutcome =
  /** The run resumes, or there is none that `systemctl stop` could have paused. */
  | { readonly kind: 'nothing-to-report' }
  | { readonly kind: 'paused'; readonly state: RunState }
  /** The service was killed before its run began, or after it had paused or ended. Its last message may not have been sent. */
  | { readonly kind: 'no-active-run' };

const nothingToReport: KilledServiceOutcome = { kind: 'nothing-to-report' };

/** @param signal - The signal's name as systemd gives it, or `stop` if the service was killed while systemd was stopping it. */
export async function recordServiceKill(
  ports: Pick<Ports, 'store' | 'clock' | 'shell'>,
  signal: string,
  onEvent: RunEventListener,
): Promise<KilledServiceOutcome> {
  const lock = await ports.store.lock('run');
  // Another process is executing the run, and only that process may write to the journal.
  if (lock === 'busy') return nothingToReport;
  try {
    return await (signal === 'stop' ? completeStop(ports, onEvent) : countKill(ports, signal, onEvent));
  } finally {
    await lock.release();
  }
}

/** Records the pause that the process had no time for. If the node is shutting down, the run resumes after the boot instead. */
async function completeStop(
  { store, clock, shell }: Pick<Ports, 'store' | 'clock' | 'shell'>,
  onEvent: RunEventListener,
): Promise<KilledServiceOutcome> {
  const run = await readResumeMarker(store);
  if (run === undefined || (await runQuery({ shell, host: { name: 'this node', own: true } }, isShuttingDownQuery))) return nothingToReport;
  const journal = await Journal.open(store, clock, run);
  if (journal.state.phase !== 'running') return nothingToReport;
  journal.listen(onEvent);
  const pause = createUserRequestedPauseError('the service was killed while it was being stopped, so nothing was undone');
  await pauseWithoutClusterLock(pause, journal, store);
  return { kind: 'paused', state: journal.state };
}

async function countKill(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  signal: string,
  onEvent: RunEventListener,
): Promise<KilledServiceOutcome> {
  const run = await readResumeMarker(store);
  if (run === undefined) return { kind: 'no-active-run' };
  const countPath = `runs/${run}/kills.json`;
  const count = ((await readJsonFile(store, countPath, z.number())) ?? 0) + 1;
  await store.write(countPath, `${count}\n`);
  const journal = await Journal.open(store, clock, run);
  journal.listen(onEvent);
  const { node, phase } = journal.state;
  if (count <= maxAutomaticResumes) {
    if (phase !== 'running') return { kind: 'no-active-run' };
    const headline = `${describeServiceKill(signal)} and is restarted (${count} of at most ${maxAutomaticResumes} times)`;
    await journal.record({ type: 'warned', subject: node, headline, advice: findCauseAdvice(node) });
    return nothingToReport;
  }
  const isOver = isRunOver(journal.state);
  if (!isOver) await pauseWithoutClusterLock(createKilledTooOftenPause(node, signal, count), journal, store);
  // The marker of a pending cancellation goes too, because completing that would be one more restart.
  await removeResumeMarker(store);
  await store.remove(countPath);
  return isOver ? { kind: 'no-active-run' } : { kind: 'paused', state: journal.state };
}

export function describeServiceKill(signal: string): string {
  return `proxroll.service was killed by SIG${signal}`;
}

function findCauseAdvice(node: string): RichText {
  return rich`find the cause on ${node}, such as a lack of memory: ${cmd`journalctl -u proxroll`}, and ${cmd`journalctl -k -g oom`}`;
}

function createKilledTooOftenPause(node: string, signal: string, count: number): PauseError {
  return new PauseError('service.killed', {
    headline: `proxroll was killed ${count} times on ${node}, and is not restarted again`,
    evidence: `${describeServiceKill(signal)}; operations that had begun went on, and nothing was undone`,
    advice: rich`${findCauseAdvice(node)}; then: ${cmd`proxroll resume`}`,
  });
}
