/** Selects and words the events that the overview lists during a run. The report and the service log have all of them. */
import { createJournalReducer } from '../engine/journal/run-state-reducer.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { formatProgressLines, isProgressEvent } from '../logging/progress-lines.ts';
import type { RunLogLine } from '../logging/run-log.ts';
import { describeEmptyPlan, isSkippedAsUpToDate, type Plan, listPlannedTurns } from '../model/plan/plan.ts';
import type { JournalEntry, RunEvent } from '../model/run/event.ts';
import { formatMachineCounts } from '../report/status/results.ts';

interface EventText extends RunLogLine {
  /** Further lines, such as the evidence for a pause. */
  readonly details?: readonly string[];
}

export interface DisplayedEvent extends EventText {
  readonly atMs: number;
}

const maxRecentEvents = 20;
const maxListedSkips = 5;

/** Lists the latest events, oldest first. Each is worded with the state that the run had then, so it does not change when the run moves on. */
export function listRecentEvents(entries: readonly JournalEntry[]): readonly DisplayedEvent[] {
  const recent = new Set(entries.filter(({ event }) => isProgressEvent(event)).slice(-maxRecentEvents));
  const reduce = createJournalReducer();
  return entries.flatMap((entry) => {
    const state = reduce(entry);
    return recent.has(entry) ? describeEvent(entry.event, state).map((text) => ({ ...text, atMs: entry.at })) : [];
  });
}

function describeEvent(event: RunEvent, state: RunState): readonly EventText[] {
  const [line, ...acceptances] = formatProgressLines(omitSettings(event), state);
  return line === undefined ? [] : [{ ...line, ...rewordEvent(event) }, ...acceptances];
}

function omitSettings(event: RunEvent): RunEvent {
  if (event.type !== 'run.began' && event.type !== 'run.resumed') return event;
  const { settings: _, ...rest } = event;
  return rest;
}

/** Returns a shorter text for an event whose log line packs many facts into one sentence. */
function rewordEvent(event: RunEvent): Pick<EventText, 'text' | 'details'> | undefined {
  if (event.type === 'plan.made') return describePlan(event.plan);
  if (event.type === 'run.paused') return { text: event.headline, details: [event.evidence] };
  if (event.type !== 'run.began' && event.type !== 'run.resumed') return undefined;
  const caller = event.by === undefined ? '' : ` by ${event.by}`;
  return {
    text: `The run was ${event.type === 'run.began' ? 'started' : 'resumed'}${caller}`,
    details: event.ignoreWindows === true ? ['It ignores the maintenance windows'] : [],
  };
}

function describePlan(plan: Plan): Pick<EventText, 'text' | 'details'> {
  const planned = listPlannedTurns(plan);
  const skipped = plan.skippedMachines.filter((machine) => !isSkippedAsUpToDate(machine));
  return {
    text: `Planned: ${planned.length === 0 ? describeEmptyPlan(plan) : formatMachineCounts(planned)}`,
    details: [
      ...skipped.slice(0, maxListedSkips).map(({ subject, why }) => `Skips ${subject}: ${why}`),
      ...(skipped.length > maxListedSkips ? [`Skips ${skipped.length - maxListedSkips} more, which the plan lists`] : []),
    ],
  };
}
