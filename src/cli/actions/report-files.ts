/** The report of a run in its folder: as text, as JSON and as a page. */
import { renderHtmlReport } from '../../report/html/html-report.ts';
import { formatRunReport } from '../../report/run-report/text-report.ts';
import { buildRunReport, type RunReport } from '../../report/run-report/run-report.ts';
import type { StateStore } from '../../ports/store.ts';
import { getJournalPath, parseJournal } from '../../engine/journal/journal.ts';
import { readEarlierRuns, saveRunFile } from '../../engine/journal/stored-runs.ts';

export type ReportWriteResult = { readonly kind: 'written'; readonly path: string } | { readonly kind: 'failed'; readonly why: string };

/** Lines of the text that lies in the folder. */
const reportWidth = 110;

/** The page as it is now, for a mail about a run. @returns nothing where it cannot be made: the mail goes out without it */
export async function tryRenderHtmlReport(store: StateStore, run: string, redact: (text: string) => string): Promise<string | undefined> {
  try {
    return redact(renderHtmlReport(await loadRunReport(store, run)));
  } catch {
    // Writing it at the end of the same run reports the reason.
    return undefined;
  }
}

async function loadRunReport(store: StateStore, run: string): Promise<RunReport> {
  const { entries } = parseJournal(run, (await store.read(getJournalPath(run))) ?? '');
  return buildRunReport(entries, await readEarlierRuns(store, run));
}

/**
 * Writes all three anew. Never throws: a report must not change how a run ends. It can be made
 * again from the journal at any time.
 */
export async function writeReportFiles(store: StateStore, run: string, redact: (text: string) => string): Promise<ReportWriteResult> {
  try {
    const report = await loadRunReport(store, run);
    const written =
      (await saveRunFile(store, run, 'report.json', redact(`${JSON.stringify(report, null, 2)}\n`))) &&
      (await saveRunFile(store, run, 'report.txt', redact(formatRunReport(report, { width: reportWidth, colour: false })))) &&
      (await saveRunFile(store, run, 'report.html', redact(renderHtmlReport(report))));
    return written ? { kind: 'written', path: `runs/${run}/report.html` } : { kind: 'failed', why: 'the disk is full' };
  } catch (error) {
    return { kind: 'failed', why: (error as Error).message };
  }
}
