/** Formats counts, lists, durations and sizes for display. */

/** Formats a count with its noun, such as `1 package` or `3 packages`. */
export function pluralize(count: number, singular: string, plural = `${singular}s`): string {
  return `${count} ${count === 1 ? singular : plural}`;
}

export function formatList(words: readonly string[]): string {
  return words.length < 2 ? (words[0] ?? '') : `${words.slice(0, -1).join(', ')} and ${words.at(-1) ?? ''}`;
}

/** Lists the first five names and counts the rest. */
export function formatShortList(names: readonly string[]): string {
  return names.length > 5 ? `${names.slice(0, 5).join(', ')} and ${names.length - 5} more` : formatList(names);
}

const durationUnits = [
  { name: 'd', ms: 86_400_000 },
  { name: 'h', ms: 3_600_000 },
  { name: 'min', ms: 60_000 },
  { name: 's', ms: 1000 },
] as const;

/** Formats a duration with at most two units, such as `400 ms`, `1 min 40 s` or `3 d 4 h`. */
export function formatDuration(ms: number): string {
  if (ms < 0) return `-${formatDuration(-ms)}`;
  const first = durationUnits.findIndex((unit) => ms >= unit.ms);
  if (first === -1) return `${Math.round(ms)} ms`;
  let rest = ms;
  const parts: string[] = [];
  for (const unit of durationUnits.slice(first, first + 2)) {
    const count = Math.floor(rest / unit.ms);
    rest -= count * unit.ms;
    if (count > 0) parts.push(`${count} ${unit.name}`);
  }
  return parts.join(' ');
}

/** Formats a duration in whole days, such as `41 days` or `less than a day`. */
export function formatDays(ms: number): string {
  return ms < 86_400_000 ? 'less than a day' : pluralize(Math.floor(ms / 86_400_000), 'day');
}

const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'] as const;

export const mib = 1024 ** 2;
export const gib = 1024 ** 3;

/** Formats a size in binary units, such as `3.1 GiB` or `512 MiB`. */
export function formatBytes(bytes: number): string {
  if (bytes < 0) return `-${formatBytes(-bytes)}`;
  let amount = bytes;
  let unit = 0;
  // The value is rounded before the unit is chosen, so that 1023.9 MiB becomes `1 GiB` and not `1024 MiB`.
  while (roundForDisplay(amount) >= 1024 && unit < byteUnits.length - 1) {
    amount /= 1024;
    unit += 1;
  }
  return `${roundForDisplay(amount)} ${byteUnits[unit] ?? 'B'}`;
}

function roundForDisplay(amount: number): number {
  return amount < 9.95 ? Math.round(amount * 10) / 10 : Math.round(amount);
}
