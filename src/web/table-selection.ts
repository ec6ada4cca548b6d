/** Searches, filters, sorts and pages the machine table. The selection is part of the page's address, so it can be bookmarked. */
import { isUnscheduled } from '../model/inventory/inventory.ts';
import { z } from 'zod';
import { parseCveId } from '../model/cves/cve-id.ts';
import { compareNamesNaturally } from '../model/text/compare-names.ts';
import { attentionLevels, isLeftAlone, needsAttention, type SummarizedRow } from '../model/inventory/machine-summary.ts';

const rowsPerPage = 100;
export const maxSearchLength = 100;

export const tableFilters = {
  all: () => true,
  attention: ({ summary }) => needsAttention(summary.level),
  security: ({ lastKnownCounts, summary }) => (lastKnownCounts?.security ?? 0) > 0 || summary.exposure !== undefined,
  restart: ({ needsRestart }) => needsRestart === true,
  unknown: ({ row, whyUnknown }) => !isLeftAlone(row) && whyUnknown !== undefined,
  unsupported: ({ isOutOfSupport }) => isOutOfSupport,
  'not-enrolled': ({ summary }) => summary.coverage === 'not-enrolled',
} as const satisfies Readonly<Record<string, (assessed: SummarizedRow) => boolean>>;

export type TableFilter = keyof typeof tableFilters;

/** For each column, a function that returns the value to sort a row by. Rows without a value come last in both sort directions. */
const sortValues = {
  name: ({ row }) => row.name,
  status: ({ summary: { level } }) => (level === 'unchecked' ? undefined : attentionLevels.indexOf(level)),
  release: ({ row }) => row.release?.name,
  updates: ({ lastKnownCounts }) => lastKnownCounts?.pending,
  security: ({ lastKnownCounts }) => lastKnownCounts?.security,
  restart: ({ needsRestart }) => (needsRestart === undefined ? undefined : Number(needsRestart)),
  patched: ({ row }) => row.lastPatchedAtMs,
  next: ({ row }) => (row.enrolled ? Number((row.skipReason ?? row.hold) === undefined && !isUnscheduled(row)) : undefined),
} as const satisfies Readonly<Record<string, (assessed: SummarizedRow) => string | number | undefined>>;

export type TableColumn = keyof typeof sortValues;

/** The fields that the selections of all tables have. */
export const pageAndSearchFields = {
  q: z
    .string()
    .transform((text) => text.trim().slice(0, maxSearchLength))
    .catch(''),
  page: z.coerce.number().int().min(1).catch(1),
};

const selectionSchema = z.object({
  ...pageAndSearchFields,
  show: z.enum(Object.keys(tableFilters) as TableFilter[]).catch('all'),
  sort: z.enum(Object.keys(sortValues) as TableColumn[]).catch('status'),
  order: z.enum(['asc', 'desc']).catch('asc'),
});

export type TableSelection = Readonly<z.infer<typeof selectionSchema>>;

/** Parses a query string. Missing and invalid values get their defaults. */
export function parseTableSelection(query = ''): TableSelection {
  return selectionSchema.parse(Object.fromEntries(new URLSearchParams(query)));
}

/** Returns the address of the overview with this selection. */
export function buildTableUrl(selection: Partial<TableSelection>): string {
  return buildSelectionUrl('/', selection, parseTableSelection());
}

/** Returns the address of a table with this selection. Default values are left out. */
export function buildSelectionUrl(path: string, selection: object, defaults: Readonly<Record<string, unknown>>): string {
  const fields = Object.entries(selection).flatMap(([name, value]): [string, string][] =>
    value === defaults[name] ? [] : [[name, String(value)]],
  );
  return `${path}?${new URLSearchParams(fields).toString()}#inventory`;
}

export interface TablePage<Row> {
  readonly rows: readonly Row[];
  /** The number of matching rows on all pages. */
  readonly matches: number;
  /** The number of matching rows on earlier pages. */
  readonly offset: number;
  readonly page: number;
  readonly pages: number;
}

/**
 * Filters and sorts the machine table, and returns the requested page.
 *
 * @param rows - All rows, with the worst status first. Rows with equal sort values keep that order.
 */
export function selectTablePage(rows: readonly SummarizedRow[], { q, show, sort, order, page }: TableSelection): TablePage<SummarizedRow> {
  const matching = searchRows(rows, splitSearchWords(q)).filter(tableFilters[show]);
  const getValue: (assessed: SummarizedRow) => string | number | undefined = sortValues[sort];
  matching.sort((a, b) => {
    const [first, second] = [getValue(a), getValue(b)];
    if (first === undefined || second === undefined) return Number(first === undefined) - Number(second === undefined);
    const difference = typeof first === 'string' ? compareNamesNaturally(first, String(second)) : first - Number(second);
    return order === 'asc' ? difference : -difference;
  });
  return paginate(matching, page);
}

export function paginate<Row>(matching: readonly Row[], requestedPage: number): TablePage<Row> {
  const pages = Math.max(1, Math.ceil(matching.length / rowsPerPage));
  const page = Math.min(requestedPage, pages);
  const offset = (page - 1) * rowsPerPage;
  return { rows: matching.slice(offset, offset + rowsPerPage), matches: matching.length, offset, page, pages };
}

export function splitSearchWords(text: string): readonly string[] {
  return text.toLowerCase().split(/\s+/).filter(Boolean);
}

/** Separates the first complete CVE id of a search from its other words. */
export function findSearchedCve(text: string): { readonly cve: string | undefined; readonly words: readonly string[] } {
  const words = splitSearchWords(text);
  const cve = words.map(parseCveId).find((id) => id !== undefined);
  return { cve, words: words.filter((word) => word.toUpperCase() !== cve) };
}

export function searchRows(rows: readonly SummarizedRow[], words: readonly string[]): readonly SummarizedRow[] {
  return rows.filter((assessed) => words.every((word) => containsWord(assessed, word)));
}

/** Searches the machine's name, node and release, its pending packages and applications, and the CVEs of its fixes. */
function containsWord({ row }: SummarizedRow, word: string): boolean {
  const contains = (text: string | undefined) => text?.toLowerCase().includes(word) === true;
  const { updates = [], keptBack = [] } = row.reading ?? {};
  return (
    [row.title, row.node, row.release?.name].some(contains) ||
    keptBack.some(contains) ||
    row.applications?.some(({ name }) => contains(name)) === true ||
    updates.some(({ name, cves }) => contains(name) || (cves?.known === true && cves.value.some(contains))) ||
    row.cveFixes.some(({ cves }) => cves.some(contains))
  );
}
