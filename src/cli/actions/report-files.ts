/** Writes the report of a run into the run's folder as text, JSON and HTML. */
import { renderHtmlReport } from '../../report/html/html-report.ts';
import { formatJsonOutput } from '../../report/json-output.ts';
import { formatRunReport } from '../../report/run-report/text-report.ts';
import { buildRunReport, type RunReport } from '../../report/run-report/run-report.ts';
import type { StateStore } from '../../ports/store.ts';
import { getJournalPath, parseJournal } from '../../engine/journal/journal.ts';
import { readEarlierRuns, writeFileToRunDirectory } from '../../engine/stored-runs/stored-runs.ts';
import { renderJson } from '../json/json-type.ts';
import { reportOutput } from '../json/report.ts';

export type ReportWriteResult = { readonly kind: 'written'; readonly path: string } | { readonly kind: 'failed'; readonly why: string };

const reportWidth = 110;

/** Renders the current HTML report for a mail. Returns `undefined` on any error, so that the mail is still sent. */
export async function tryRenderHtmlReport(store: StateStore, run: string, redact: (text: string) => string): Promise<string | undefined> {
  try {
    return redact(renderHtmlReport(await loadRunReport(store, run)));
  } catch {
    // The error is ignored here, because it occurs again and is reported when the report files are written at the end of the run.
    return undefined;
  }
}

async function loadRunReport(store: StateStore, run: string): Promise<RunReport> {
  const { entries } = parseJournal(run, (await store.read(getJournalPath(run))) ?? '');
  return buildRunReport(entries, await readEarlierRuns(store, run));
}

/**
 * Writes a run's report as text, JSON and HTML, replacing existing files. This function never throws, because a missing report must not
 * change the run's outcome and can be generated again from the journal.
 */
export async function writeReportFiles(store: StateStore, run: string, redact: (text: string) => string): Promise<ReportWriteResult> {
  try {
    const report = await loadRunReport(store, run);
    const written =
      (await writeFileToRunDirectory(store, run, 'report.json', redact(formatJsonOutput(renderJson(reportOutput, report, report))))) &&
      (await writeFileToRunDirectory(store, run, 'report.txt', redact(formatRunReport(report, { width: reportWidth, colour: false })))) &&
      (await writeFileToRunDirectory(store, run, 'report.html', redact(renderHtmlReport(report))));
    return written ? { kind: 'written', path: `runs/${run}/report.html` } : { kind: 'failed', why: 'the disk is full' };
  } catch (error) {
    return { kind: 'failed', why: (error as Error).message };
  }
}
