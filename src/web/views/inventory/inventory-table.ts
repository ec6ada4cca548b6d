/** Renders the table of all nodes, guests and machines. Sorting and filtering use links, so they also work without JavaScript. */
import { formatScheduleNames } from '../../../model/schedules/schedule-status.ts';
import { isUnscheduled, describeUnscheduled } from '../../../model/inventory/inventory.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import {
  buildTableUrl,
  findSearchedCve,
  searchRows,
  selectTablePage,
  tableFilters,
  type TableColumn,
  type TableFilter,
  type TableSelection,
} from '../../table-selection.ts';
import { formatAge, formatRoughDuration, renderBadge, renderSmall } from '../components.ts';
import { renderCveAnswer } from './cve-answer.ts';
import { renderMachineLink } from './machine-link.ts';
import { renderFilters, renderPager, renderSearchForm } from '../table-controls.ts';
import { getRowTone, wasLastUpdateUndone, type AssessedInventory, type DisplayedInventory } from './inventory-summary.ts';
import { formatKernelPinAge } from '../../../model/kernels/kernel-pin.ts';
import { exposureLabels, isLeftAlone, listStatusLabels, type SummarizedRow } from '../../../model/inventory/machine-summary.ts';
import { pluralize } from '../../../model/text/format.ts';
import { countApplicationUpdates } from './applications.ts';

/** The table shows ages, so an open page fetches it again this often even if the inventory has not changed. */
const maxTableAgeMs = 5 * 60_000;

const filterLabels: readonly (readonly [TableFilter, string])[] = [
  ['all', 'All'],
  ['attention', 'Needs attention'],
  ['security', 'Security'],
  ['restart', 'Restart'],
  ['unknown', 'No current data'],
  ['unsupported', 'Out of support'],
  ['not-enrolled', 'Not enrolled'],
];

/**
 * The table's columns, each with its key, its heading and the sort order after the first click. The stylesheet refers to the columns by
 * position.
 */
const columns: readonly (readonly [TableColumn, string, TableSelection['order']])[] = [
  ['name', 'Machine', 'asc'],
  ['status', 'Status', 'asc'],
  ['release', 'Release', 'asc'],
  ['updates', 'Updates', 'desc'],
  ['security', 'Security', 'desc'],
  ['restart', 'Restart', 'desc'],
  ['patched', 'Last patched', 'asc'],
  ['next', 'Next run', 'asc'],
];

/** Returns a text that changes whenever an open page should fetch the table again. */
export function getInventoryTableVersion(inventory: DisplayedInventory, nowMs: number): string {
  return inventory.known ? `${inventory.value.version}-${Math.floor(nowMs / maxTableAgeMs)}` : 'none';
}

export function renderInventoryTable(inventory: DisplayedInventory, selection: TableSelection, nowMs: number): SafeHtml {
  const content = inventory.known && inventory.value.rows.length > 0 ? renderContent(inventory.value, selection, nowMs) : emptyHtml;
  return markup`<section id="inventory" data-version="${getInventoryTableVersion(inventory, nowMs)}">${content}</section>`;
}

function renderContent(inventory: AssessedInventory, selection: TableSelection, nowMs: number): SafeHtml {
  const { rows, isRestricted } = inventory;
  const { q, show, sort, order } = selection;
  const { cve, words } = findSearchedCve(q);
  const search = renderSearchForm('/', isRestricted ? 'Search by name' : 'Search name, package, CVE', q, { show, sort, order });
  // The answer about a CVE ignores the filters, which could hide a machine that still lacks the fix.
  const filters = cve === undefined ? listFilters(searchRows(rows, words), selection) : [];
  const toolbar = markup`<div class="toolbar"><h2 id="inventory-title">Machines</h2>${renderFilters(filters)}${search}</div>`;
  const buildPageUrl = (page: number) => buildTableUrl({ ...selection, page });
  if (cve !== undefined)
    return markup`${toolbar}${isRestricted ? cvesHiddenNotice : renderCveAnswer(searchRows(rows, words), cve, selection.page, buildPageUrl)}`;
  const page = selectTablePage(rows, selection);
  return markup`${toolbar}
    <div class="table"><table class="inventory" aria-labelledby="inventory-title">
      <thead><tr>${columns.map((column) => renderColumnHeader(column, selection))}</tr></thead>
      <tbody>${page.rows.map((row) => renderRow(row, inventory, nowMs))}</tbody></table></div>
    ${renderPager(page, 'machine', buildPageUrl, formatPagerRemark(inventory, selection))}`;
}

const cvesHiddenNotice = markup`<p class="note neutral" role="status">A search for a CVE requires Sys.Audit on every node and VM.Audit on every guest.</p>`;

function listFilters(rows: readonly SummarizedRow[], selection: TableSelection): Parameters<typeof renderFilters>[0] {
  return filterLabels.map(([show, label]) => ({
    label,
    count: rows.filter(tableFilters[show]).length,
    href: buildTableUrl({ ...selection, show, page: 1 }),
    isCurrent: show === selection.show,
  }));
}

function formatPagerRemark({ totals: { enrolled, notEnrolled } }: AssessedInventory, { q, show }: TableSelection): string {
  if (/\bcve-/i.test(q)) return '. Enter a whole CVE id to see the state of its fix.';
  return q === '' && show === 'all' && notEnrolled > 0 ? `, ${enrolled} of them patched by proxroll` : '';
}

function renderColumnHeader([sort, label, firstOrder]: (typeof columns)[number], selection: TableSelection): SafeHtml {
  const isSorted = sort === selection.sort;
  const order = !isSorted ? firstOrder : selection.order === 'asc' ? 'desc' : 'asc';
  const state = isSorted ? markup` aria-sort="${selection.order === 'asc' ? 'ascending' : 'descending'}"` : emptyHtml;
  return markup`<th scope="col"${state}><a data-select href="${buildTableUrl({ ...selection, sort, order, page: 1 })}">${label}</a></th>`;
}

const notApplicable = markup`<span class="soft">&ndash;</span>`;

function renderRow(assessed: SummarizedRow, { areRunsSuspended }: AssessedInventory, nowMs: number): SafeHtml {
  const { row, needsRestart, kernelPin, summary } = assessed;
  const [label, detail = summary.reason] = listStatusLabels(assessed);
  const unknown = isLeftAlone(row) ? notApplicable : markup`<span class="soft">unknown</span>`;
  const patched = row.lastPatchedAtMs === undefined ? notApplicable : formatAge(row.lastPatchedAtMs, nowMs);
  const cells = [
    markup`${renderBadge(getRowTone(assessed), label)} ${renderSmall(detail)} ${renderSmall(kernelPin?.age ? `pinned ${formatKernelPinAge(kernelPin.age)}` : '')}`,
    renderRelease(assessed, nowMs) ?? unknown,
    renderUpdateCount(assessed, unknown),
    renderSecurityCount(assessed, unknown, nowMs),
    needsRestart === undefined ? unknown : needsRestart ? markup`<b>needed</b>` : markup`<span class="soft">no</span>`,
    wasLastUpdateUndone(row, assessed.problems) ? 'rolled back' : patched,
    renderNextRunCell(assessed, areRunsSuspended),
  ];
  return markup`<tr${summary.level === 'unchecked' ? markup` class="soft"` : emptyHtml}><th scope="row">${renderMachineLink(row)}</th>${cells.map((cell) => markup`<td>${cell}</td>`)}</tr>`;
}

function renderNextRunCell({ row }: SummarizedRow, areRunsSuspended: boolean): SafeHtml | string {
  const { skipReason, drainedSinceMs, reading, schedules } = row;
  if (isLeftAlone(row)) return notApplicable;
  if (drainedSinceMs !== undefined) return markup`<b class="warn">suspended</b> ${renderSmall('the node is drained')}`;
  if (row.hold !== undefined) return markup`<b class="warn">on hold</b>`;
  if (skipReason !== undefined) return markup`<b class="warn">skipped</b>`;
  if (isUnscheduled(row)) return markup`not included ${renderSmall(describeUnscheduled(row))}`;
  if (areRunsSuspended && row.kind === 'node') return markup`suspended ${renderSmall('until the drain ends')}`;
  const notes = [
    ...(schedules === undefined ? [] : [formatScheduleNames(schedules)]),
    ...(reading?.manualRestartAdvice === undefined ? [] : ['the restart is left to you']),
  ];
  return notes.length === 0 ? 'included' : markup`included ${renderSmall(notes.join('; '))}`;
}

/** The table mentions a release's end of support only if the date is at most this far ahead. The machine's details always show the date. */
const supportNoticeMs = 180 * 24 * 3_600_000;

function renderRelease({ row: { release }, isOutOfSupport }: SummarizedRow, nowMs: number): SafeHtml | undefined {
  if (release === undefined) return undefined;
  const { supportEndsOn } = release;
  const name = release.name.replace(/ GNU\/Linux| \(.*\)$/g, '');
  if (isOutOfSupport || supportEndsOn === undefined || Date.parse(supportEndsOn) - nowMs > supportNoticeMs) return markup`${name}`;
  return markup`${name} <small class="warn">support ends ${supportEndsOn}${release.mayHaveEndedEarlier === true ? ' or earlier' : ''}</small>`;
}

function renderUpdateCount({ row, counts, lastKnownCounts }: SummarizedRow, unknown: SafeHtml): SafeHtml {
  const outdated = countApplicationUpdates(row);
  const applications = renderSmall(outdated === 0 ? '' : pluralize(outdated, 'app'));
  if (counts === undefined) return markup`${unknown} ${renderLastKnownCount(lastKnownCounts?.pending)} ${applications}`;
  const held = row.reading?.heldPackages.length ?? 0;
  return markup`${counts.pending} ${renderSmall(held === 0 ? '' : `${held} held`)} ${applications}`;
}

function renderSecurityCount({ counts, lastKnownCounts, summary }: SummarizedRow, unknown: SafeHtml, nowMs: number): SafeHtml {
  const { exposure } = summary;
  const age = renderSmall(exposure && `${exposureLabels[exposure.kind]} for ${formatRoughDuration(nowMs - exposure.sinceMs)}`);
  if (counts === undefined) return markup`${unknown} ${renderLastKnownCount(lastKnownCounts?.security)}${age}`;
  const { security, unclassified } = counts;
  return markup`${security === 0 ? '0' : markup`<b>${security}</b>`} ${age} ${renderSmall(unclassified === 0 ? '' : `${unclassified} unclassified`)}`;
}

function renderLastKnownCount(count = 0): SafeHtml {
  return renderSmall(count === 0 ? '' : `last seen: ${count}`);
}
