/** Decides whether a run resumes after its service was killed. The unit resumes the run if the resume marker is still there afterwards. */
import { z } from 'zod';
import { PauseError } from '../../model/run/pause.ts';
import type { Ports } from '../../ports/ports.ts';
import { Journal } from '../journal/journal.ts';
import { isRunOver, type RunState } from '../journal/run-state.ts';
import { readResumeMarker, removeResumeMarker } from '../journal/stored-runs.ts';
import { readJsonFile } from '../json-file.ts';
import type { RunEventListener } from '../run-context.ts';
import { pauseWithoutClusterLock } from './pause-without-lock.ts';

const maxAutomaticResumes = 3;

export type KilledServiceOutcome =
  | { readonly kind: 'resumes' }
  | { readonly kind: 'paused'; readonly state: RunState }
  /** The service was killed before its run began, or after it had paused or ended. Its last message may not have been sent. */
  | { readonly kind: 'no-active-run' };

export async function recordServiceKill(
  ports: Pick<Ports, 'store' | 'clock'>,
  signal: string,
  onEvent: RunEventListener,
): Promise<KilledServiceOutcome> {
  const lock = await ports.store.lock('run');
  // Another process is executing the run, and only that process may write to the journal.
  if (lock === 'busy') return { kind: 'resumes' };
  try {
    return await countKill(ports, signal, onEvent);
  } finally {
    await lock.release();
  }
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
    return { kind: 'resumes' };
  }
  const isOver = isRunOver(journal.state);
  if (!isOver) await pauseWithoutClusterLock(createKilledTooOftenPause(node, signal, count), journal, store);
  // The marker of a pending cancellation goes too, because completing that would be one more restart.
  await removeResumeMarker(store);
  await store.remove(countPath);
  return isOver ? { kind: 'no-active-run' } : { kind: 'paused', state: journal.state };
}

/** @param signal - The signal's name as systemd gives it, such as `KILL`. */
export function describeServiceKill(signal: string): string {
  return `proxroll.service was killed by SIG${signal}`;
}

function findCauseAdvice(node: string): string {
  return `find the cause on ${node}, such as a lack of memory: journalctl -u proxroll, and journalctl -k -g oom`;
}

function createKilledTooOftenPause(node: string, signal: string, count: number): PauseError {
  return new PauseError('service.killed', {
    headline: `proxroll was killed ${count} times on ${node}, and is not restarted again`,
    evidence: `${describeServiceKill(signal)}; operations that had begun went on, and nothing was undone`,
    advice: `${findCauseAdvice(node)}; then: proxroll resume`,
  });
}
