/** Formats plain-text tables whose cells wrap at word boundaries. */
import { wrapWithIndent, wrapText } from './text-layout.ts';
import { createColourizer } from './terminal.ts';
import { getDisplayWidth, padToWidth } from './text-width.ts';
import type { RichText } from '../../model/text/rich-text.ts';

export interface TextTableColumn {
  readonly title: string;
  /** The maximum width in terminal columns. */
  readonly maxWidth?: number;
  /** If the rows would wrap, the columns that have this number are left out until they fit, the lowest number first. */
  readonly omissionOrder?: number;
}

export interface TextTableRow {
  readonly cells: readonly string[];
  /** Advice that is printed below the row, across the full width of the table. */
  readonly footnote?: RichText;
}

const gap = 2;

/** Returns the lines of the table, without trailing spaces. */
export function formatTable(columns: readonly TextTableColumn[], rows: readonly TextTableRow[], width: number): readonly string[] {
  const titles = columns.map((column) => column.title);
  const all = [titles, ...rows.map((row) => row.cells)];
  const wanted = columns.map((column, index) =>
    Math.min(column.maxWidth ?? width, Math.max(...all.map((cells) => getDisplayWidth(cells[index] ?? '')))),
  );
  const omitted = sumColumnWidths(wanted) > width ? findColumnToOmit(columns) : undefined;
  if (omitted !== undefined) {
    const isKept = (_: unknown, index: number): boolean => index !== omitted;
    const narrowed = rows.map((row) => ({ ...row, cells: row.cells.filter(isKept) }));
    return formatTable(columns.filter(isKept), narrowed, width);
  }
  const widths = shrinkColumns(wanted, width);
  return [
    ...formatRow(titles, widths),
    ...rows.flatMap(({ cells, footnote: below = '' }) => [
      ...formatRow(cells, widths),
      ...(below === '' ? [] : wrapWithIndent('    next: ', below, width)),
    ]),
  ];
}

function sumColumnWidths(widths: readonly number[]): number {
  return widths.reduce((sum, item) => sum + item + gap, -gap);
}

function findColumnToOmit(columns: readonly TextTableColumn[]): number | undefined {
  const first = Math.min(...columns.map(({ omissionOrder = Infinity }) => omissionOrder));
  return first === Infinity ? undefined : columns.findIndex(({ omissionOrder }) => omissionOrder === first);
}

/** Narrows the widest column until the table fits. A word that is longer than its column shifts the following cells to the right. */
function shrinkColumns(wanted: readonly number[], width: number): readonly number[] {
  const widths = [...wanted];
  while (sumColumnWidths(widths) > width) {
    const widest = widths.indexOf(Math.max(...widths));
    if ((widths[widest] ?? 0) <= 12) break;
    widths[widest] = (widths[widest] ?? 0) - 1;
  }
  return widths;
}

function formatRow(cells: readonly string[], widths: readonly number[]): readonly string[] {
  const columns = widths.map((width, index) => wrapText(cells[index] ?? '', width));
  const height = Math.max(...columns.map((lines) => lines.length));
  return Array.from({ length: height }, (_, line) =>
    widths
      .map((width, index) => `${padToWidth(columns[index]?.[line] ?? '', width)}${' '.repeat(gap)}`)
      .join('')
      .trimEnd(),
  );
}

/** Groups items under bold headings. The text ends with a newline. */
export function formatGroupedByHeading<T>(
  all: readonly T[],
  getHeading: (item: T) => string,
  formatItem: (item: T) => readonly string[],
  colour: boolean,
): string {
  const lines = [...new Set(all.map(getHeading))].flatMap((heading) => [
    createColourizer(colour)('bold', heading),
    ...all.filter((item) => getHeading(item) === heading).flatMap(formatItem),
  ]);
  return `${lines.join('\n')}\n`;
}
