/** Measures text in terminal columns: East Asian characters and emoji take two, combining marks take none. */
import stringWidth from 'string-width';

/**
 * Matches text in which every character is one column wide: ASCII and the punctuation of our own messages (… → – ·). Nearly all text
 * matches, and can be measured without the slow Unicode tables.
 */
const oneColumnEach = /^[\x20-\x7e\u2026\u2192\u2013\u00b7]*$/;

/**
 * Text above this length is measured in pieces, because splitting text into graphemes takes quadratic time. Such text is far wider than any
 * terminal anyway.
 */
const maxSegmentedLength = 1000;

let segmenter: Intl.Segmenter | undefined;

export function getDisplayWidth(text: string): number {
  if (oneColumnEach.test(text)) return text.length;
  let width = 0;
  for (let start = 0; start < text.length; start += maxSegmentedLength) width += stringWidth(text.slice(start, start + maxSegmentedLength));
  return width;
}

/** Pads text like `padEnd`, but measures it in terminal columns instead of characters. */
export function padToWidth(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - getDisplayWidth(text)));
}

/** Returns the longest prefix of `text` that fits into `width` columns without splitting a grapheme. */
export function sliceToWidth(text: string, width: number): string {
  if (oneColumnEach.test(text)) return text.slice(0, Math.max(0, width));
  segmenter ??= new Intl.Segmenter();
  let used = 0;
  for (const { segment, index } of segmenter.segment(text)) {
    used += getDisplayWidth(segment);
    if (used > width) return text.slice(0, index);
  }
  return text;
}
