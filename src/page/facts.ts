/** What the page shows, read from what runs have left on this node. */
import type { Entry } from '../model/event.ts';
import { emptySet } from '../model/packages.ts';
import { planDigest } from '../model/plan-facts.ts';
import type { Store } from '../ports/store.ts';
import { readDoing } from '../run/doing.ts';
import { JournalDamaged, journalPath, parseJournal } from '../run/journal.ts';
import { listRuns, readEarlier } from '../run/runs.ts';
import { newestPlan, type SeenPlan } from '../run/seen-plans.ts';
import { isOver, type RunState } from '../run/state.ts';
import type { RootFacts, WishAnswer } from './wish.ts';

export interface ShownRun {
  readonly state: RunState;
  /** Its last entries. */
  readonly newest: readonly Entry[];
  /** Runs before it, oldest first. */
  readonly earlier: readonly RunState[];
}

export interface Facts {
  /** The newest run; it may be over. */
  readonly run?: ShownRun;
  /** The newest run instead, if its journal cannot be read. */
  readonly damaged?: { readonly run: string; readonly why: string };
  /** The plan that was made last, if that run began before it. */
  readonly planned?: SeenPlan & { readonly digest: string };
  /** Names of runs and plans, and the end of the journal: all is as it was while they are. */
  readonly mark?: string;
}

const newestEntries = 20;
const markBytes = 4096;

/** @param before what was read last: it is asked each second, and mostly nothing is new */
export async function readFacts(store: Store, before: Facts = {}): Promise<Facts> {
  const mark = await markOf(store);
  if (mark === before.mark) return withDoing(store, before);
  const name = (await listRuns(store)).at(-1);
  const newest = name === undefined ? {} : await readShown(store, name, before.run);
  const seen = await newestPlan(store);
  const isNews = seen !== undefined && !((newest.run?.state.beganAtMs ?? 0) > seen.plan.takenAtMs);
  return withDoing(store, {
    mark,
    ...newest,
    ...(isNews ? { planned: { ...seen, digest: planDigest(seen.plan) } } : {}),
  });
}

export async function markOf(store: Store): Promise<string> {
  const [runs, plans] = await Promise.all([store.list('runs'), store.list('plans')]);
  const last = runs.at(-1);
  const end = last === undefined ? '' : await store.readPart(journalPath(last), 'end', markBytes);
  return [...runs, ...plans, end].join('\n');
}

async function readShown(store: Store, name: string, before: Facts['run']): Promise<Pick<Facts, 'run' | 'damaged'>> {
  try {
    const earlier = before?.state.run === name ? before.earlier : (await readEarlier(store, name)).map(summary);
    const { state, entries } = parseJournal(name, (await store.read(journalPath(name))) ?? '');
    return { run: { state, newest: entries.slice(-newestEntries), earlier } };
  } catch (error) {
    if (!(error instanceof JournalDamaged)) throw error;
    return { damaged: { run: name, why: error.detail } };
  }
}

/** Its end and its times, without what takes most of the memory. */
function summary(state: RunState): RunState {
  const { plan } = state;
  const tracks = plan?.tracks.map((track) => ({ ...track, set: emptySet }));
  const steps = new Map(
    [...state.steps].map(([id, known]) => [
      id,
      known.step.kind === 'upgrade' ? { ...known, step: { ...known.step, set: emptySet } } : known,
    ]),
  );
  const light = { steps, waves: [], findings: [], guests: [], returned: [] };
  return { ...state, ...light, ...(plan === undefined || tracks === undefined ? {} : { plan: { ...plan, tracks } }) };
}

async function withDoing(store: Store, facts: Facts): Promise<Facts> {
  const { run } = facts;
  if (run === undefined || isOver(run.state)) return facts;
  return { ...facts, run: { ...run, state: { ...run.state, doing: await readDoing(store, run.state.run) } } };
}

/** All that a view is made from. */
export interface Seen {
  readonly nowMs: number;
  readonly facts: Facts;
  /** Whether the service works on a run now. */
  readonly isCarried: boolean;
  /** What only root can read; missing until it has answered. */
  readonly root?: RootFacts;
  /** Somebody has asked for a new plan, and it is not there yet. */
  readonly look?: Look;
  readonly whatIf?: WhatIf;
}

/** The rehearsal of a node that does not come back. */
export interface WhatIf {
  readonly node: string;
  /** Missing while it goes on. */
  readonly answer?: WishAnswer;
}

export interface Look {
  readonly sinceMs: number;
  readonly by: string;
  /** The account had partial visibility when it asked, so the root process names no node or guest in its answer. */
  readonly isRedacted: boolean;
  /** Why there is no plan. */
  readonly failed?: Extract<WishAnswer, { refused: string }>;
}
