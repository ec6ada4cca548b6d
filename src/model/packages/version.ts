/** Compares package versions the way dpkg does. */

/**
 * Compares two Debian package versions. Sequences of digits are compared numerically and everything else character by character, with `~`
 * sorting before the end of the string.
 *
 * @returns A negative number if `a` is older than `b`, and 0 if they are equal.
 */
export function compareVersions(a: string, b: string): number {
  if (a === b) return 0;
  const [epochA, restA] = splitEpoch(a);
  const [epochB, restB] = splitEpoch(b);
  if (epochA !== epochB) return epochA - epochB;
  const [upstreamA, revisionA] = splitRevision(restA);
  const [upstreamB, revisionB] = splitRevision(restB);
  return compareParts(upstreamA, upstreamB) || compareParts(revisionA, revisionB);
}

/** Removes the Debian revision, so `10.0.2-4` becomes `10.0.2`. */
export function getUpstreamVersion(version: string): string {
  return splitRevision(version)[0];
}

/** Returns the first number after the epoch, such as 9 for `9.0.3`. */
export function getMajorVersion(version: string): number | undefined {
  const digits = /^(?:\d+:)?(\d+)/.exec(version)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

function splitEpoch(version: string): [number, string] {
  const [, epoch, rest] = /^(?:(\d+):)?(.*)$/s.exec(version) ?? [];
  return [Number(epoch ?? 0), rest ?? ''];
}

function splitRevision(version: string): [string, string] {
  const dash = version.lastIndexOf('-');
  return dash === -1 ? [version, ''] : [version.slice(0, dash), version.slice(dash + 1)];
}

function compareParts(a: string, b: string): number {
  const [partsA, partsB] = [splitIntoRuns(a), splitIntoRuns(b)];
  for (let index = 0; index < Math.max(partsA.length, partsB.length); index++) {
    const partA = partsA[index] ?? '';
    const partB = partsB[index] ?? '';
    const order = index % 2 === 1 ? compareDigits(partA, partB) : compareText(partA, partB);
    if (order !== 0) return order;
  }
  return 0;
}

/**
 * Splits a version into alternating sequences of non-digits and digits. The first sequence always consists of non-digits and may be empty.
 */
function splitIntoRuns(text: string): readonly string[] {
  const parts: readonly string[] = text.match(/\d+|\D+/g) ?? [];
  return /^\D/.test(text) ? parts : ['', ...parts];
}

/** Compares two numbers as strings, because a number in a version, such as a timestamp, can be too long for a JavaScript number. */
function compareDigits(a: string, b: string): number {
  const length = Math.max(a.length, b.length);
  const [paddedA, paddedB] = [a.padStart(length, '0'), b.padStart(length, '0')];
  return paddedA < paddedB ? -1 : paddedA > paddedB ? 1 : 0;
}

function compareText(a: string, b: string): number {
  for (let index = 0; index < Math.max(a.length, b.length); index++) {
    const order = getSortWeight(a[index]) - getSortWeight(b[index]);
    if (order !== 0) return order;
  }
  return 0;
}

function getSortWeight(character: string | undefined): number {
  if (character === undefined) return 0;
  if (character === '~') return -1;
  return /[A-Za-z]/.test(character) ? character.charCodeAt(0) : character.charCodeAt(0) + 256;
}
