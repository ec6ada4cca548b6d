/** Judges the summary of the schedules by the versions of what it was made from, and has it renewed when they have changed. */
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../ports/clock.ts';
import type { WebUiViewData } from './page-data.ts';
import type { SummaryInputs } from './status-api/schedule-summary.ts';

export interface SummaryService {
  /** Returns the present versions, or `undefined` if they cannot be read. */
  readonly readInputs: () => Promise<SummaryInputs | undefined>;
  /** Starts to make a new summary, unless one is being made. */
  readonly renew: () => Promise<unknown>;
}

const maxWaitMs = 8000;
const pollIntervalMs = 250;
/** A summary that keeps failing delays the pages only once in this time. */
const retryIntervalMs = 60_000;

/** Returns a function that waits briefly for a summary of the present inputs. If none comes, its result has no summary. */
export function createCurrentDataLoader(
  { readInputs, renew }: SummaryService,
  clock: Clock,
  load: () => Promise<WebUiViewData>,
): () => Promise<WebUiViewData> {
  let attempt: { readonly inputs: SummaryInputs; readonly sinceMs: number } | undefined;
  return async () => {
    for (;;) {
      const inputs = await readInputs();
      const data = await load();
      if (inputs === undefined) return { ...data, summary: undefined };
      if (isDeepStrictEqual(data.stored.summary?.inputs, inputs)) {
        attempt = undefined;
        return data;
      }
      if (attempt === undefined || !isDeepStrictEqual(attempt.inputs, inputs) || clock.elapsed() - attempt.sinceMs >= retryIntervalMs)
        attempt = { inputs, sinceMs: clock.elapsed() };
      if (clock.elapsed() - attempt.sinceMs >= maxWaitMs) return { ...data, summary: undefined };
      // The request is repeated, because the summary that is being made may have begun before the change.
      await renew();
      await clock.sleep(pollIntervalMs);
    }
  };
}
