/**
 * Takes the times and durations out of a log. One more command early in a run shifts all that follow, and nobody could read that diff.
 * A scenario in which a duration matters states it under `expect`.
 */
const masks: readonly (readonly [RegExp, string])[] = [
  [/^T\+\d+:\d\d:\d\d {2}/, ''],
  [/(?<!\d)\d{8}-\d{4}(?=-[\da-f]{4})/g, 'DATE-TIME'],
  [/\d{4}_\d\d_\d\d-\d\d_\d\d_\d\d/g, 'DATE-TIME'],
  [/\b\d{4}-\d\d-\d\d \d\d:\d\d(:\d\d)?\b/g, 'DATE TIME'],
  [/(?<![\w.])\d+ (ms|s|min|h|d)( \d+ (s|min|h))?(?![\w-])/g, 'DURATION'],
];

export function maskTimes(line: string): string {
  return masks.reduce((text, [pattern, mask]) => text.replace(pattern, mask), line);
}
