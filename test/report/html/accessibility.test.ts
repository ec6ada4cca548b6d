import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { renderHtmlReport } from '../../../src/report/html/html-report.ts';
import { buildRunReport, type RunReport } from '../../../src/report/run-report/run-report.ts';
import { launchBrowser, openTab } from '../../web/browser.ts';
import { runAxe, type AxeResult } from './axe.ts';
import { skipUnlessInstalled } from '../../support/required-programs.ts';
import { sampleRuns } from '../sample-runs.ts';
import { runsAllTestCases, selectTestCases } from '../../runner/test-sampling.ts';

const skip = skipUnlessInstalled('chromium');
let shared: Browser | undefined;
before(async () => {
  if (skip === false) shared = await launchBrowser();
});
after(() => shared?.close());

const desktop: BrowserContextOptions = { viewport: { width: 1280, height: 800 }, colorScheme: 'light' };
const phone: BrowserContextOptions = { viewport: { width: 390, height: 844 }, colorScheme: 'dark', isMobile: true };

async function checkHtml(html: string, screen: BrowserContextOptions, disabledRules?: readonly string[]): Promise<AxeResult> {
  if (shared === undefined) throw new Error('there is no browser');
  const tab = await openTab(shared, screen);
  try {
    await tab.setContent(html);
    return await runAxe(tab, disabledRules);
  } finally {
    await tab.close();
  }
}

/** The audit is only meaningful if these rules were checked. */
const essential = [
  'color-contrast',
  'td-headers-attr',
  'th-has-data-cells',
  'empty-table-header',
  'landmark-one-main',
  'page-has-heading-one',
  'document-title',
];

for (const [name, how, screen] of selectTestCases([
  ['finished', 'on a desk in daylight', desktop],
  ['finished', 'on a phone at night', phone],
  ['paused', 'on a desk in daylight', desktop],
  ['paused', 'on a phone at night', phone],
] as const))
  test(`the page of a run (${name}) is accessible, ${how}`, { skip }, async () => {
    const { violations, passes } = await checkHtml(renderHtmlReport(buildRunReport((await sampleRuns[name]?.()) ?? [])), screen);
    assert.deepEqual(violations, []);
    assert.deepEqual(
      essential.filter((rule) => !passes.includes(rule)),
      [],
    );
  });

/** Copies the rows of the finished run under other names to get 16 nodes and 300 guests, because simulating that many is too slow. */
async function largeReport(): Promise<RunReport> {
  const report = buildRunReport((await sampleRuns['finished']?.()) ?? []);
  const again = <T>(rows: readonly T[], times: number, change: (row: T, index: number) => T) =>
    Array.from({ length: times }, (_, index) => rows[index % rows.length]).flatMap((row, index) =>
      row === undefined ? [] : [change(row, index)],
    );
  return {
    ...report,
    nodes: again(report.nodes, 16, (node, index) => ({ ...node, machine: `pve${index + 1}` })),
    guests: again(report.guests, 300, (guest, index) => ({ ...guest, vmid: 100 + index, title: `vm ${100 + index} (web${index})` })),
    temporaryChanges: again(report.temporaryChanges, 300, (temporaryChange) => temporaryChange),
    findings: again(report.findings, 100, (finding, index) => ({ ...finding, subject: `pve${(index % 16) + 1}` })),
  };
}

const skipLargeRun = runsAllTestCases ? skip : 'it only repeats the rows of the finished run';

test('the page of a large run (16 nodes, 300 guests) is accessible', { skip: skipLargeRun }, async () => {
  // The colours are those of the pages above, and to weigh them at each of some ten thousand words takes long.
  const { violations, passes } = await checkHtml(renderHtmlReport(await largeReport()), desktop, ['color-contrast']);
  assert.deepEqual(violations, []);
  assert.deepEqual(
    essential.filter((rule) => rule !== 'color-contrast' && !passes.includes(rule)),
    [],
  );
});

test('detects an inaccessible page', { skip }, async () => {
  const page = renderHtmlReport(buildRunReport((await sampleRuns['finished']?.()) ?? []));
  const faint = (text: string) => text.replace('--soft: #525c69', '--soft: #b9bfc7').replaceAll('scope="col"', 'scope="nonsense"');
  const { violations } = await checkHtml(faint(page), desktop);
  assert.deepEqual(violations.map((text) => text.split(':')[0]).sort(), ['color-contrast', 'scope-attr-valid']);
});
