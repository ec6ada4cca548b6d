/** Ignores case. Not by `localeCompare`, which would keep 3 MiB of tables in the service's memory. */
export function compareNames(a: string, b: string): number {
  const [small, other] = [a.toLowerCase(), b.toLowerCase()];
  return small < other ? -1 : small > other ? 1 : 0;
}

/** The same with `pve2` before `pve10`. */
export function compareNamesNaturally(a: string, b: string): number {
  return compareNames(padNumbers(a), padNumbers(b));
}

function padNumbers(name: string): string {
  return name.replaceAll(/\d+/g, (digits) => digits.padStart(16, '0'));
}
