/** Numbers with a unit: `1h`, `90 min`, `1h30m`, `95%`, `2 GiB`. */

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

/** Proxmox VE counts disks and memory in powers of 1024, whatever it calls them. */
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

/** @returns a whole number in this unit, if the text is one */
export function parseQuantity(text: string, unit: QuantityUnit): number | undefined {
  const [units, each] = conversions[unit];
  const parts = [...text.toLowerCase().matchAll(/(\d+(?:[.,]\d{1,2})?)\s*([a-z%]+(?: cent)?)(?:\s*(?:,|and)?\s*)/g)];
  if (parts.length === 0 || parts.map(([whole]) => whole).join('') !== text.toLowerCase().trim()) return undefined;
  // The sum is kept in hundredths, because a fraction such as 1.1 has no exact binary form.
  const hundredths = parts.reduce((before, [, figure = '', word = '']) => {
    const size = units.find(([words]) => words.test(word))?.[1] ?? Number.NaN;
    return before + Math.round(Number(figure.replace(',', '.')) * 100) * size;
  }, 0);
  const count = hundredths / (100 * each);
  return Number.isSafeInteger(count) ? count : undefined;
}
