/** Compares names case-insensitively. It avoids `localeCompare`, which would keep 3 MiB of locale tables in memory. */
export function compareNamesIgnoringCase(a: string, b: string): number {
  const [left, right] = [a.toLowerCase(), b.toLowerCase()];
  return left < right ? -1 : left > right ? 1 : 0;
}

/** Compares names so that `pve2` sorts before `pve10`. */
export function compareNamesNaturally(a: string, b: string): number {
  return compareNamesIgnoringCase(padNumbers(a), padNumbers(b));
}

function padNumbers(name: string): string {
  return name.replaceAll(/\d+/g, (digits) => digits.padStart(16, '0'));
}
