/** A table for people: cells are wrapped at words. */
import { wrapWithIndent, wrapText } from './text-layout.ts';
import { createColourizer } from './terminal.ts';
import { getDisplayWidth, padToWidth } from './text-width.ts';

export interface TextTableColumn {
  readonly title: string;
  /** The maximum width in terminal columns. */
  readonly maxWidth?: number;
}

export interface TextTableRow {
  readonly cells: readonly string[];
  /** What a person does next: under the row, over its whole width. */
  readonly below?: string;
}

const gap = 2;

/** @returns lines without trailing blanks */
export function formatTable(columns: readonly TextTableColumn[], rows: readonly TextTableRow[], width: number): readonly string[] {
  const titles = columns.map((column) => column.title);
  const all = [titles, ...rows.map((row) => row.cells)];
  const wanted = columns.map((column, at) =>
    Math.min(column.maxWidth ?? width, Math.max(...all.map((cells) => getDisplayWidth(cells[at] ?? '')))),
  );
  const widths = shrinkColumns(wanted, width);
  return [
    ...formatRow(titles, widths),
    ...rows.flatMap(({ cells, below = '' }) => [
      ...formatRow(cells, widths),
      ...(below === '' ? [] : wrapWithIndent('    next: ', below, width)),
    ]),
  ];
}

/** Takes from the widest column until all fit; words longer than their column push the rest aside. */
function shrinkColumns(wanted: readonly number[], width: number): readonly number[] {
  const widths = [...wanted];
  const over = () => widths.reduce((sum, one) => sum + one + gap, -gap) - width;
  while (over() > 0) {
    const widest = widths.indexOf(Math.max(...widths));
    if ((widths[widest] ?? 0) <= 12) break;
    widths[widest] = (widths[widest] ?? 0) - 1;
  }
  return widths;
}

function formatRow(cells: readonly string[], widths: readonly number[]): readonly string[] {
  const columns = widths.map((width, at) => wrapText(cells[at] ?? '', width));
  const height = Math.max(...columns.map((lines) => lines.length));
  return Array.from({ length: height }, (_, line) =>
    widths
      .map((width, at) => `${padToWidth(columns[at]?.[line] ?? '', width)}${' '.repeat(gap)}`)
      .join('')
      .trimEnd(),
  );
}

/** Lines under a heading for each subject. @returns text that ends in a line break */
export function formatGroupedByHeading<T>(
  all: readonly T[],
  headingOf: (one: T) => string,
  linesOf: (one: T) => readonly string[],
  colour: boolean,
): string {
  const lines = [...new Set(all.map(headingOf))].flatMap((heading) => [
    createColourizer(colour)('bold', heading),
    ...all.filter((one) => headingOf(one) === heading).flatMap(linesOf),
  ]);
  return `${lines.join('\n')}\n`;
}
