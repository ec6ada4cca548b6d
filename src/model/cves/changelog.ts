/** Parses Debian changelogs. The text comes from a package, so it is untrusted. Source: `man deb-changelog`. */
import { compareVersions } from '../packages/version.ts';
import { knownValue, unknownValue, type QueryResult } from '../query-result.ts';
import { isKernelSource, toUnsignedSource } from './source-updates.ts';

/** Only this much of a changelog is read. A year of entries for Debian's kernel is about half as large. */
export const maxChangelogBytes = 3 * 1024 * 1024;

/** The limit is well above the roughly 6,000 CVEs that the whole changelog of Debian's kernel names. */
const maxCveIds = 10_000;

const entryHeaderPattern = /^([a-z0-9][a-z0-9.+-]{0,199}) \(([^\s()]{1,200})\) [^;]{1,200};/;

/**
 * Returns the entries that are newer than the installed version, newest first.
 *
 * @param sinceVersion - The installed source version. Without it, only the newest entry is returned.
 */
export function selectNewChangelogEntries(text: string, sinceVersion: string | undefined): QueryResult<string> {
  const lines = text.trim().split('\n');
  const [, firstSource] = entryHeaderPattern.exec(lines[0] ?? '') ?? [];
  if (firstSource === undefined) return unknownValue('the changelog is not in Debian format');
  const end = lines.findIndex((line, index) => {
    const [, source, version] = entryHeaderPattern.exec(line) ?? [];
    if (source === undefined || version === undefined) return false;
    if (sinceVersion === undefined) return index > 0;
    // Reading stops at an entry of another source package, because its versions are not comparable. Signed boot loaders append such
    // entries. Kernels are exempt: their source name changes with each series, but their versions form one sequence.
    if (source !== firstSource && !isKernelSource(source)) return true;
    return compareVersions(toUnsignedSource({ source, version }).version, sinceVersion) <= 0;
  });
  if (end === 0) return unknownValue('the changelog has no entry for the new version');
  if (end > 0) return knownValue(lines.slice(0, end).join('\n').trimEnd());
  if (Buffer.byteLength(text) >= maxChangelogBytes)
    return unknownValue(`the new changelog entries are too large to read (over ${maxChangelogBytes / 1024 ** 2} MiB)`);
  // A changelog may end before the installed version, because Debian trims old entries. Its last entry must still be complete.
  const isComplete =
    lines
      .filter((line) => line.startsWith(' -- ') || entryHeaderPattern.test(line))
      .at(-1)
      ?.startsWith(' -- ') === true;
  return isComplete ? knownValue(lines.join('\n')) : unknownValue('the package changelog is truncated');
}

/** Lists each CVE id in the text once, newest first. */
export function extractCveIds(text: string): QueryResult<readonly string[]> {
  const ids = sortCveIds(Array.from(text.matchAll(/(?<![A-Za-z0-9])CVE-\d{4}-\d{4,19}(?!\d)/gi), ([id]) => id.toUpperCase()));
  return ids.length > maxCveIds ? unknownValue(`the changelog lists too many CVEs to process (more than ${maxCveIds})`) : knownValue(ids);
}

/** Removes duplicates and sorts the ids, newest first. */
export function sortCveIds(ids: readonly string[]): readonly string[] {
  const getYear = (id: string) => Number(id.slice(4, 8));
  return [...new Set(ids)].sort((a, b) => getYear(b) - getYear(a) || b.length - a.length || (a < b ? 1 : -1));
}
