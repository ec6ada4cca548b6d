import { updateCommandResults } from '../../model/run/update-command-result.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { fromStoredEvent } from '../field-names.ts';
import { markOldAdviceFields } from '../advice/old-advice.ts';
import { OldDocumentMask } from './old-documents.ts';
import type { RunEvent, RunEventPayload, JournalEntry } from '../../model/run/event.ts';
import { restoreCauses, restoreSkipCauses, restoreWaveCauses } from './turn-notes.ts';
import { markRestartedGuests } from './guest-restarts.ts';
import { restoreNextWindow } from './window-pauses.ts';
import { markUpToDateSkips, isOldUpToDateReason } from './up-to-date.ts';
import { identifyMachines } from '../machine-identities.ts';
import { identifyNamedGuests } from '../../model/guests/guest-identities.ts';
import { parseGuestTitle } from '../guest-title.ts';

type Warnings = readonly RunEventPayload<'warned'>[];

/**
 * Converts the events of one journal, in their order. The file stays as it is, because it is evidence.
 *
 * Releases up to 0.6.0 wrote version 1, 0.7.0 version 2, 0.8.0 version 3, 0.9.0 version 4, and 0.10.0 version 5.
 */
export class JournalUpgrade {
  readonly #mask = new OldDocumentMask();

  /** @param line - The text from which the event was parsed. */
  convert(stored: object, version: number, line: string, warnings: Warnings): Pick<JournalEntry, 'event' | 'identities'> {
    const masked = this.#mask.maskDocument(identifyMachines(fromStoredEvent(stored)), line);
    const event = restoreResults(version >= 4 ? masked : restoreNotes(markOldAdviceFields(masked), warnings));
    // Older runs lack facts that today's steps need.
    const isCancelOnly = event.type === 'run.began' && version < 5;
    return { event: isCancelOnly ? { ...event, isCancelOnly } : event, ...identifyNamedGuests(event, parseGuestTitle) };
  }

  /** Masks the commands and checks that the stored report of this run may quote. */
  maskReport(html: string): string {
    return this.#mask.maskHtml(html);
  }
}

/** Adds the results that were stored only as part of a sentence: that of an `update` command up to 0.9.0, and the others up to 0.3.0. */
function restoreResults(event: RunEvent): RunEvent {
  if (event.type === 'step.done') {
    const { step, detail = '' } = event;
    const kernel = step.endsWith('/reboot') ? /^kernel ([^\s,;]+)/.exec(detail)?.[1] : undefined;
    const commandResult = step.endsWith('/update-app') ? updateCommandResults.find((result) => result === detail) : undefined;
    return { ...omitUndefined({ kernel, commandResult }), ...event };
  }
  if (event.type === 'warned')
    return { ...omitUndefined({ stays: /^stays (?:(?:stopped )?on|away from) \S+: (.*)/.exec(event.headline)?.[1] }), ...event };
  if (event.type === 'node.done' && event.left.some((why) => String(why).startsWith('given up: '))) return { ...event, givenUp: true };
  if (event.type !== 'run.finished' || event.after === undefined) return event;
  const displacedGuests = event.after.displacedGuests.map((guest) =>
    guest.why === 'the HA manager has it there' ? { ...guest, placedByHa: true as const } : guest,
  );
  return { ...event, after: { ...event.after, displacedGuests } };
}

/** Releases up to 0.8.0 stored causes and advice as one text. */
function restoreNotes(event: RunEvent, warnings: Warnings): RunEvent {
  if (event.type === 'plan.made') return { ...event, plan: restoreSkipCauses(markUpToDateSkips(markRestartedGuests(event.plan))) };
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
