/** Parses numbers with a unit, such as `1h`, `90 min`, `1h30m`, `95%` and `2 GiB`. */

export type QuantityUnit = 'minutes' | 'milliseconds' | 'MiB' | 'GiB' | 'percent' | 'days';

const timeUnits: readonly (readonly [words: RegExp, ms: number])[] = [
  [/^(ms|msecs?|millis(econds?)?|milliseconds?)$/, 1],
  [/^(s|secs?|seconds?)$/, 1000],
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hrs?|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000],
  [/^(w|wks?|weeks?)$/, 604_800_000],
  [/^(y|yrs?|years?)$/, 365 * 86_400_000],
];

/** Sizes are always powers of 1024, because Proxmox VE counts that way whether it writes GB or GiB. */
const sizeUnits: readonly (readonly [words: RegExp, mib: number])[] = [
  [/^k(i?b)?$/, 1 / 1024],
  [/^m(i?b)?$/, 1],
  [/^g(i?b)?$/, 1024],
  [/^t(i?b)?$/, 1024 * 1024],
];

const percentUnits: typeof sizeUnits = [[/^(%|percent|per cent|pct)$/, 1]];

const conversions: Readonly<Record<QuantityUnit, readonly [units: typeof sizeUnits, each: number]>> = {
  milliseconds: [timeUnits, 1],
  minutes: [timeUnits, 60_000],
  days: [timeUnits, 86_400_000],
  MiB: [sizeUnits, 1],
  GiB: [sizeUnits, 1024],
  percent: [percentUnits, 1],
};

/** Converts the text to `unit`. Returns `undefined` if the text is invalid or the result is not a whole number. */
export function parseQuantity(text: string, unit: QuantityUnit): number | undefined {
  const [units, unitSize] = conversions[unit];
  const parts = [...text.toLowerCase().matchAll(/(\d+(?:[.,]\d{1,2})?)\s*([a-z%]+(?: cent)?)(?:\s*(?:,|and)?\s*)/g)];
  if (parts.length === 0 || parts.map(([whole]) => whole).join('') !== text.toLowerCase().trim()) return undefined;
  // The sum is kept in hundredths, because a fraction such as 1.1 has no exact binary form.
  const hundredths = parts.reduce((sum, [, amount = '', unitName = '']) => {
    const size = units.find(([pattern]) => pattern.test(unitName))?.[1] ?? Number.NaN;
    return sum + Math.round(Number(amount.replace(',', '.')) * 100) * size;
  }, 0);
  const count = hundredths / (100 * unitSize);
  return Number.isSafeInteger(count) ? count : undefined;
}
