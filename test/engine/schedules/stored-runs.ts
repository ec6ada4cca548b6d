/** Journals the runs that follow a start at 06:00, and reads what the timer makes of them. */
import { listRetries, readCompletedMachines, settleUnservedStarts } from '../../../src/engine/schedules/retries.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { at, formatTime, ScheduleSite } from './schedule-site.ts';

export type StoredRun = Readonly<Parameters<ScheduleSite['addJournal']>>;

export const byTimer = { trigger: 'timer' } as const;
export const reason = { headline: 'it is stuck', evidence: '', advice: '' };
export const finished: RunEvent = { type: 'run.finished', patched: [], left: [] };
export const cancelled = { type: 'run.abandoned', outstanding: [] } as const;
export const postponed: RunEvent = { ...cancelled, postponed: { code: 'check.blocked', ...reason } };
export const approval = { digest: '0123456789ab', atMs: 1 };
export const threeWindows = 'schedule: sun 06:00\nwindows: [sun 06:00-07:00, sun 08:00-09:00, sun 10:00-11:00]';

export function endTurn(node: string, more: Partial<Extract<RunEvent, { type: 'node.done' }>> = {}): RunEvent {
  return { type: 'node.done', machine: node, packages: 1, rebooted: false, left: [], ...more };
}

/** The site has a used approval. */
export async function createSite(runs: readonly StoredRun[], config = threeWindows): Promise<ScheduleSite> {
  const site = new ScheduleSite(config);
  for (const run of runs) await site.addJournal(...run);
  site.files.set('used-approval.json', JSON.stringify(approval));
  return site;
}

/** Returns `settled`, `waiting`, or the time of the retry with the machines that it leaves out. The approvals are settled too. */
export async function describeRetry({ clock, runtime: { ports, config } }: ScheduleSite, triedAt = '06:00'): Promise<string> {
  const queue = {
    waiting: [],
    unserved: [
      { name: 'removed', triedAtMs: at('23:00') },
      { name: 'default', triedAtMs: at(triedAt), firstTriedAtMs: at('06:00') },
    ],
  };
  const [retry] = await listRetries(ports.store, config, queue);
  const completed = await readCompletedMachines(ports.store, config, queue, 'default');
  const { unserved = [] } = await clock.drive(settleUnservedStarts(ports.store, config, queue));
  if (retry === undefined) return unserved.length === 2 ? 'waiting' : 'settled';
  return `${formatTime(retry.dueAtMs)}${completed.length === 0 ? '' : ` without ${completed.join()}`}`;
}
