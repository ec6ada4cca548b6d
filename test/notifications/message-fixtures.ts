/** The messages of a run, for the tests of everything that sends them. */
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { buildJournalEventNotification } from '../../src/notifications/run-messages.ts';
import { replayJournalEntries } from '../../src/engine/journal/run-state-reducer.ts';
import { toJournalEntries, type TimedEvent } from '../report/run-fixtures.ts';

/** Every message of a run, in its order. */
export function buildMessages(reported: readonly TimedEvent[]): readonly NotificationMessage[] {
  const entries = toJournalEntries(reported);
  return entries.flatMap((entry, index) => {
    const state = replayJournalEntries(entries.slice(0, index + 1));
    return state === undefined ? [] : (buildJournalEventNotification(entry, state) ?? []);
  });
}
