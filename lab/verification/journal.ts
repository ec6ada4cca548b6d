/**
 * This file reads proxroll's journal from the node's disk, so that the lab can inject a fault at an exact step instead of
 * guessing a time.
 */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pollUntil } from '../hosts/ssh.ts';
import type { LabNode } from '../cluster/lab-cluster.ts';
import type { JournalEntry, RunEvent } from '../../src/model/run/event.ts';
import { fromStoredEvent } from '../../src/upgrade/field-names.ts';
import { isRunId } from '../../src/engine/stored-runs/counter.ts';

export interface RunJournalLines {
  readonly run: string;
  /** The complete lines of the journal. A partly written last line is left out. */
  readonly lines: readonly string[];
}

/**
 * Returns the journals of all runs on the node, oldest first. They are sorted by their first entry, because run ids from the
 * same minute have no order.
 */
export async function readRunJournals({ host }: LabNode): Promise<readonly RunJournalLines[]> {
  const runs = join(host.root, 'var/lib/proxroll/runs');
  const names = await readdir(runs).catch(fallBackIfMissing([]));
  const journals = await Promise.all(
    names.filter(isRunId).map(async (run) => {
      const text = await readFile(join(runs, run, 'journal.jsonl'), 'utf8').catch(fallBackIfMissing(''));
      return { run, lines: text.split('\n').slice(0, -1) };
    }),
  );
  const beganMs = ({ lines }: RunJournalLines) => parseJournalLines(lines.slice(0, 1))[0]?.at ?? Infinity;
  return journals.sort((a, b) => beganMs(a) - beganMs(b));
}

/** Returns the entries of the newest run, or an empty list if there is no run yet. */
export async function readLatestJournalEntries(node: LabNode): Promise<readonly JournalEntry[]> {
  const newest = (await readRunJournals(node)).at(-1);
  return parseJournalLines(newest?.lines ?? []);
}

export function parseJournalLines(lines: readonly string[]): readonly JournalEntry[] {
  return lines.map((line) => {
    const entry = JSON.parse(line) as JournalEntry;
    return { ...entry, event: fromStoredEvent(entry.event) };
  });
}

/**
 * Waits for a matching event in the newest run.
 *
 * @param after The number of entries to skip.
 */
export function waitForJournalEvent(
  node: LabNode,
  what: string,
  deadlineMs: number,
  match: (event: RunEvent) => boolean,
  after = 0,
): Promise<JournalEntry> {
  return pollUntil(
    `${what}, in the journal of ${node.name}`,
    deadlineMs,
    async () => (await readLatestJournalEntries(node)).slice(after).find(({ event }) => match(event)),
    50,
  );
}

/** Returns a predicate that matches the start of this step. */
export function matchStepStarted(step: string): (event: RunEvent) => boolean {
  return (event) => event.type === 'step.started' && event.step === step;
}

/** Describes the steps that have started but not finished. */
export function describeRunningSteps(entries: readonly JournalEntry[]): string {
  const open = new Set<string>();
  for (const { event } of entries) {
    if (event.type === 'step.started') open.add(event.step);
    if (event.type === 'step.done') open.delete(event.step);
  }
  return open.size === 0 ? 'between two steps' : [...open].join(', ');
}

function fallBackIfMissing<T>(instead: T): (error: NodeJS.ErrnoException) => T {
  return (error) => {
    if (error.code === 'ENOENT') return instead;
    throw error;
  };
}
