/** Formats `proxroll updates --csv` by RFC 4180. An unknown value is an empty cell, and never 0. */
import type { SummarizedRow } from '../../model/inventory/machine-summary.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';

type Cell = string | number | undefined;

const formatTime = (atMs: number | undefined): Cell => (atMs === undefined ? undefined : new Date(atMs).toISOString().replace(/\.\d+/, ''));

const columns: Readonly<Record<string, (row: SummarizedRow) => Cell>> = {
  name: ({ row }) => row.name,
  kind: ({ row }) => row.kind,
  vmid: ({ row }) => row.vmid,
  node: ({ row }) => row.node,
  status: ({ summary }) => summary.label,
  updates: ({ counts }) => counts?.pending,
  security: ({ counts }) => counts?.security,
  unclassified: ({ counts }) => counts?.unclassified,
  needs_restart: ({ needsRestart }) => (needsRestart === undefined ? undefined : needsRestart ? 'yes' : 'no'),
  exposed_since: ({ summary }) => formatTime(summary.exposure?.sinceMs),
  release: ({ row }) => row.release?.name,
  last_patched: ({ row }) => formatTime(row.lastPatchedAtMs),
  data_as_of: ({ dataAsOfMs }) => formatTime(dataAsOfMs),
  packages: ({ row, counts }) => counts && row.reading?.updates.map(({ name }) => name).join(' '),
};

export function formatUpdatesCsv(rows: readonly SummarizedRow[]): string {
  const table = [Object.keys(columns), ...rows.map((row) => Object.values(columns).map((read) => read(row)))];
  return table.map((cells) => `${cells.map(formatCsvCell).join(',')}\n`).join('');
}

/**
 * Guests choose some of this text, and a spreadsheet runs a cell that begins with `=`, `+`, `-` or `@`, quoted or not. An apostrophe makes it
 * text. In many locales a semicolon separates the cells, so what follows one can begin a cell too.
 */
export function formatCsvCell(cell: Cell): string {
  if (typeof cell !== 'string') return `${cell ?? ''}`;
  const text = toSingleLine(cell).replaceAll(/(^|;)(?=[\s"]*[=+@\uff1d\uff0b\uff0d\uff20-])/g, "$1'");
  return /[",;]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
