/** Avoids formatting a large file again while its content has not changed. */
type Row = readonly (string | number | boolean | undefined)[];

/**
 * Wraps a formatter so that it returns its last text if it is given equal rows. The formatter must use nothing but the rows, and the text can
 * then never be outdated.
 */
export function cacheLastFormat<R extends Row>(format: (rows: readonly R[]) => string): (rows: readonly R[]) => string {
  let last: { readonly rows: readonly R[]; readonly text: string } | undefined;
  return (rows) => {
    if (last === undefined || !areRowsEqual(last.rows, rows)) last = { rows, text: format(rows) };
    return last.text;
  };
}

function areRowsEqual(a: readonly Row[], b: readonly Row[]): boolean {
  return a.length === b.length && a.every((row, index) => isRowEqual(row, b[index] ?? []));
}

function isRowEqual(a: Row, b: Row): boolean {
  return a.length === b.length && a.every((value, index) => value === b[index]);
}
