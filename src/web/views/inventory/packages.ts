/** Renders the pending updates by package: a table of all packages, and the machines that wait for one of them. */
import { getUpdateClass, listPackageCves, type PendingPackage, type WaitingMachine } from '../../../model/inventory/by-package.ts';
import { formatShortList, pluralize } from '../../../model/text/format.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { buildPackagesUrl, selectPackages, type PackageFilter, type PackageSelection } from '../../package-selection.ts';
import { buildTableUrl, findSearchedCve, paginate } from '../../table-selection.ts';
import { formatAge, renderBackLink, renderNote, renderSmall } from '../components.ts';
import { renderCveAnswer } from './cve-answer.ts';
import type { AssessedInventory } from './inventory-summary.ts';
import { renderMachineLink } from './machine-link.ts';
import { renderAwaitedVersion, renderCves, renderPackageTable, renderUpdateClass } from '../package-table.ts';
import { renderFilters, renderPager, renderSearchForm } from '../table-controls.ts';

const filterLabels: readonly (readonly [PackageFilter, string])[] = [
  ['all', 'All'],
  ['security', 'Security'],
  ['unclassified', 'Unclassified'],
];
const maxListedVersions = 2;
const maxListedMachines = 100;

export function getPackageDetailsPath({ name }: PendingPackage): string {
  return `/packages/${encodeURIComponent(name)}`;
}

export function renderPackagesView(
  inventory: AssessedInventory,
  packages: readonly PendingPackage[],
  selection: PackageSelection,
  nowMs: number,
): SafeHtml {
  const gaps = listGaps(inventory);
  const none = gaps.length === 0 ? 'No package has an update' : 'No package is known to have an update';
  const { cve, words } = findSearchedCve(selection.q);
  const isCveSearch = cve !== undefined && words.length === 0;
  const buildPageUrl = (page: number) => buildPackagesUrl({ ...selection, page });
  const filters = filterLabels.map(([show, label]) => ({
    label,
    count: selectPackages(packages, { ...selection, show }).length,
    href: buildPackagesUrl({ ...selection, show, page: 1 }),
    isCurrent: show === selection.show,
  }));
  const page = paginate(selectPackages(packages, selection), selection.page);
  const rows = page.rows.map((pending) => renderPackageRow(pending, nowMs));
  return markup`<h1>${packages.length === 0 ? none : pluralize(packages.length, 'package has an update', 'packages have updates')}</h1>
    <p class="soft">Checked ${formatAge(inventory.refreshedAtMs, nowMs)}</p>
    <div>${gaps.length === 0 ? emptyHtml : renderNote('warn', 'This list may be incomplete', ...gaps)}</div>
    <section id="inventory"><div class="toolbar">${renderFilters(isCveSearch ? [] : filters)}${renderSearchForm('/packages', 'Search package, CVE', selection.q, { show: selection.show })}</div>
    ${
      isCveSearch
        ? renderCveAnswer(inventory.rows, cve, selection.page, buildPageUrl)
        : markup`${rows.length === 0 ? emptyHtml : renderPackageTable(['Package', 'Machines', 'Type'], rows)}${renderPager(page, 'package', buildPageUrl)}`
    }</section>`;
}

/** Lists the reasons why packages may be missing from the table. */
function listGaps({ rows, totals, guestListError }: AssessedInventory): readonly string[] {
  const enrolled = rows.filter(({ row }) => row.enrolled);
  const unknown = enrolled.filter(({ counts }) => counts === undefined).map(({ row }) => row.title);
  const unnamed = enrolled.filter(({ row }) => (row.reading?.unnamedUpdates ?? 0) > 0).map(({ row }) => row.title);
  return [
    ...(totals.enrolled === 0 ? ['No machine is enrolled for patching.'] : []),
    ...(unknown.length === 0 ? [] : [`There is no current data for ${formatShortList(unknown)}.`]),
    ...(unnamed.length === 0 ? [] : [`Some updates of ${formatShortList(unnamed)} are counted, but not known by name.`]),
    ...(guestListError === undefined ? [] : [`Machines may be missing: ${guestListError}.`]),
  ];
}

function renderPackageRow(pending: PendingPackage, nowMs: number): SafeHtml {
  const { name, machines, firstSeenAtMs } = pending;
  const versions = [...new Set(machines.flatMap(({ update }) => update?.to ?? []))];
  const cves = listPackageCves(pending).length;
  const facts = [
    ...(versions.length > maxListedVersions ? [`${versions.length} versions`] : versions),
    ...(cves === 0 ? [] : [pluralize(cves, 'CVE')]),
  ];
  const leftOut = machines.filter(({ update }) => update === undefined || update.withheld !== undefined || update.skippedByConfig).length;
  return markup`<tr><th scope="row"><a href="${getPackageDetailsPath(pending)}">${name}</a> ${renderSmall(facts.join(', '))}</th>
    <td>${pluralize(machines.length, 'machine')} ${renderSmall(formatShortList(machines.map(({ machine: { row } }) => row.name || row.title)))}${
      leftOut === 0 ? emptyHtml : markup`<small class="warn">no run installs it on ${pluralize(leftOut, 'machine')}</small>`
    }</td>
    <td>${renderUpdateClass(pending.class, firstSeenAtMs, nowMs)}</td></tr>`;
}

export function renderPackageDetails(pending: PendingPackage, nowMs: number): SafeHtml {
  const { name, machines } = pending;
  const rows = machines.slice(0, maxListedMachines).map((waiting) => renderWaitingMachine(waiting, nowMs));
  const unread = machines.filter(({ update }) => update?.cves?.known !== true).length;
  return markup`<article>${renderBackLink('/packages', 'All packages')}<h1>${name}</h1>
    <p class="soft">Pending on ${pluralize(machines.length, 'machine')}</p>
    ${renderCves(listPackageCves(pending))}${renderSmall(unread === 0 ? '' : `Its changelog was not read on ${pluralize(unread, 'machine')}, so CVEs may be missing.`)}
    <h2>Machines</h2>${renderPackageTable(['Machine', 'Version', 'Type'], rows)}
    ${rows.length === machines.length ? emptyHtml : markup`<p><a href="${buildTableUrl({ q: name })}">Search the overview for the other ${machines.length - rows.length}</a></p>`}</article>`;
}

function renderWaitingMachine(waiting: WaitingMachine, nowMs: number): SafeHtml {
  const { machine, sinceMs } = waiting;
  return markup`<tr><th scope="row">${renderMachineLink(machine.row)}${machine.counts === undefined ? markup`<small class="warn">no current data</small>` : emptyHtml}</th>
    <td>${renderAwaitedVersion(waiting)}</td><td>${renderUpdateClass(getUpdateClass(waiting), sinceMs, nowMs)}</td></tr>`;
}
