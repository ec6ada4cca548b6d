import type { PauseReason } from '../../model/run/pause.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';

/** Releases up to 0.8.0 said only in words that a pause lasts until the next maintenance window. */
export function restoreNextWindow({ evidence, advice }: PauseReason): Pick<PauseReason, 'nextWindow'> {
  if (!String(advice).includes('in the next window, on ')) return {};
  const opensIn = /^the next one opens in ([^;]+)$/.exec(evidence)?.[1];
  return { nextWindow: String(advice).startsWith('make the window longer') ? { isAfterShortWindow: true } : omitUndefined({ opensIn }) };
}
