import type { RunEvent, RunEventPayload } from '../model/run/event.ts';
import { restoreCauses, restoreSkipCauses, restoreWaveCauses } from './turn-notes.ts';
import { restoreNextWindow } from './window-pauses.ts';
import { markUpToDateSkips, isOldUpToDateReason } from './up-to-date.ts';

/** Adds the fields that an earlier release has stored only as part of a sentence. */
export function upgradeEvent(event: RunEvent, warnings: readonly RunEventPayload<'warned'>[]): RunEvent {
  if (event.type === 'plan.made') return { ...event, plan: restoreSkipCauses(markUpToDateSkips(event.plan)) };
  if (event.type === 'node.done')
    return restoreCauses(event.left.map(String).some(isOldUpToDateReason) ? { ...event, upToDate: true } : event, warnings);
  if (event.type === 'steps.planned') return { ...event, ...restoreWaveCauses(event) };
  if (event.type === 'run.abandoned' && event.unfinished !== undefined)
    return { ...event, unfinished: event.unfinished.map((machine) => restoreCauses(machine, warnings)) };
  if (event.type === 'warned' && event.headline.startsWith('the guest agent could not be set up'))
    return { ...event, isAgentGivenUp: true };
  if (event.type === 'run.paused' && event.code === 'window.closed') return { ...restoreNextWindow(event), ...event };
  return event;
}
