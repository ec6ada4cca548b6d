/** Serves what lies below `/runs/RUN`: the run's page, its report and its logs. */
import { getJournalPath, JournalDamagedError, parseJournal } from '../engine/journal/journal.ts';
import { isRunOver } from '../engine/journal/run-state.ts';
import { markIfInterrupted } from '../engine/outcome/outcome.ts';
import type { StateStore } from '../ports/store.ts';
import { renderHtmlReport } from '../report/html/html-report.ts';
import type { SafeHtml } from '../report/html/markup.ts';
import { buildRunReport } from '../report/run-report/run-report.ts';
import { getClusterVisibility, mayReadLogs } from './auth/permissions.ts';
import { buildHtmlResponse, type WebUiTextResponse } from './http-messages.ts';
import type { WebUiViewData } from './page-data.ts';
import { listRunLogs, readRunLog } from './run-logs.ts';
import type { WebUiUser } from './views/buttons.ts';
import { renderRestrictedRunReport } from './views/partial-view.ts';
import { renderLogPage, renderRunPage } from './views/runs/run-page.ts';
import { isRunActive } from './views/runs/run.ts';

type Journal = ReturnType<typeof parseJournal>;

/** The report is a document of its own, and the others need the layout around them. */
export type RunResource = { readonly title: string; readonly content: SafeHtml; readonly follows: boolean } | WebUiTextResponse;

/** Returns `undefined` if there is no such page for this account. */
export async function readRunResource(
  store: StateStore,
  path: string,
  data: WebUiViewData,
  viewer: WebUiUser,
): Promise<RunResource | undefined> {
  const [, run, report, logName] = /^\/runs\/(\d{8}-\d{4}-[0-9a-f]{1,8})(?:(\/report)|\/logs\/([^/]+))?$/.exec(path) ?? [];
  if (run === undefined) return undefined;
  const hasFullView = getClusterVisibility(viewer.permissions) === 'full';
  const journal = await readJournal(store, run);
  if (hasFullView && logName === undefined && (report !== undefined || journal === undefined)) return readReport(store, run, journal, data);
  if (journal === undefined) return undefined;
  if (logName !== undefined) {
    const log = mayReadLogs(viewer.permissions) ? await readRunLog(store, run, logName) : undefined;
    return log && { title: logName, content: renderLogPage(run, logName, log, (html) => journal.upgrade.maskReport(html)), follows: false };
  }
  const state = markIfInterrupted(journal.state, isRunActive(journal.state, data));
  const logs = mayReadLogs(viewer.permissions) ? await listRunLogs(store, run) : undefined;
  const content = hasFullView
    ? renderRunPage({ state, entries: journal.entries, logs }, data.stored)
    : renderRestrictedRunReport(state, viewer);
  return { title: `Run ${run}`, content, follows: !isRunOver(state) };
}

/** The report is rendered from the journal while the run is unfinished, or if none was stored. */
async function readReport(
  store: StateStore,
  run: string,
  journal: Journal | undefined,
  data: WebUiViewData,
): Promise<WebUiTextResponse | undefined> {
  const shown = data.stored.run;
  const active = shown?.state.run === run && !isRunOver(shown.state) ? shown : undefined;
  const stored = active === undefined ? await store.read(`runs/${run}/report.html`) : undefined;
  const isExecuting = active !== undefined && isRunActive(active.state, data);
  const html =
    stored === undefined
      ? journal && renderHtmlReport(buildRunReport(journal.entries, active?.earlierRuns ?? [], isExecuting))
      : (journal?.upgrade.maskReport(stored) ?? stored);
  // The stored report has no link back, because it is also sent by email and opened as a file.
  const link = journal === undefined ? '<a href="/runs">&larr; All runs</a>' : `<a href="/runs/${run}">&larr; Back to the run</a>`;
  // It has inline styles and no scripts, so it needs its own content security policy.
  const policy = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
  return html === undefined
    ? undefined
    : buildHtmlResponse(200, html.replace('<header>', `<header><p>${link}</p>`), { 'content-security-policy': policy });
}

async function readJournal(store: StateStore, run: string): Promise<Journal | undefined> {
  const text = await store.read(getJournalPath(run));
  if (text === undefined) return undefined;
  try {
    return parseJournal(run, text);
  } catch (error) {
    if (error instanceof JournalDamagedError) return undefined;
    throw error;
  }
}
