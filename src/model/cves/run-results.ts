/** Describes the CVEs that a run has fixed. The log, the summary, the report and notifications share this wording. */
import { formatList, pluralize } from '../text/format.ts';
import { sortCveIds } from './changelog.ts';

/** The CVEs that the changelogs of the updates on one machine name, by their state at the end of the run. */
export interface MachineCveResult {
  readonly machine: string;
  /** The CVEs whose fix is in use. */
  readonly running: readonly string[];
  /** The CVEs whose fix is installed, but was not seen to be in use. */
  readonly awaitingRestart: readonly string[];
  /** The installed packages whose changelog was not read, and which may fix further CVEs. */
  readonly unreadPackages: number;
}

/** Formats the first ids and counts the rest, as in `CVE-2026-1001, CVE-2026-1000 and 3 more`. */
export function formatCveIds(ids: readonly string[], maxShown: number): string {
  return ids.length > maxShown ? `${ids.slice(0, maxShown).join(', ')} and ${ids.length - maxShown} more` : ids.join(', ');
}

const maxNamesInSummary = 5;

/** Returns up to two phrases: one for the CVEs that are fixed, and one for those that wait for a restart. */
export function summarizeCveResults(results: readonly MachineCveResult[] = []): readonly string[] {
  const summarize = (key: 'running' | 'awaitingRestart', getState: (count: number) => string) => {
    const machines = results.filter((result) => result[key].length > 0).map(({ machine }) => machine);
    const ids = sortCveIds(results.flatMap((result) => result[key]));
    const where = machines.length > maxNamesInSummary ? pluralize(machines.length, 'machine') : formatList(machines);
    return ids.length === 0
      ? []
      : [`${pluralize(ids.length, 'CVE')} ${getState(ids.length)} ${where}: ${formatCveIds(ids, maxNamesInSummary)}`];
  };
  return [
    ...summarize('running', () => 'fixed on'),
    ...summarize('awaitingRestart', (count) => `still ${count === 1 ? 'waits' : 'wait'} for a restart of`),
  ];
}
