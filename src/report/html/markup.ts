/** Builds HTML that is safe by default. Values can only be inserted through the `markup` template tag, which escapes them. */
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { isRichText, type RichText } from '../../model/text/rich-text.ts';

export interface SafeHtml {
  readonly source: string;
}

type Value = RichText | number | SafeHtml | readonly SafeHtml[];

export const emptyHtml: SafeHtml = { source: '' };

/** This template tag escapes interpolated strings, without their control characters and outer spaces, and inserts `SafeHtml` values unchanged. */
export function markup(parts: TemplateStringsArray, ...values: readonly Value[]): SafeHtml {
  return { source: parts.map((part, index) => `${part}${index < values.length ? renderValue(values[index] ?? '') : ''}`).join('') };
}

function renderValue(value: Value): string {
  if (isRichText(value)) return escapeHtml(toSingleLine(String(value)));
  if (typeof value === 'number') return String(value);
  return 'source' in value ? value.source : value.map(({ source }) => source).join('');
}

/** Escapes a value for use as text or in a quoted attribute. */
export function escapeHtml(text: string): string {
  const entities: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#39;' };
  return text.replaceAll(/[&<>"']/g, (mark) => entities[mark] ?? '');
}

export interface HtmlTableColumn {
  readonly title: string;
  /** Numeric columns are right-aligned. */
  readonly isNumeric?: boolean;
}

/**
 * Renders a table whose first column contains the row headers. On a phone, CSS stacks the cells of each row, so explicit ARIA roles keep
 * it a table for screen readers.
 */
export function renderHtmlTable(
  caption: string,
  columns: readonly HtmlTableColumn[],
  rows: readonly (readonly (string | SafeHtml)[])[],
): SafeHtml {
  const kind = (index: number) => (columns[index]?.isNumeric === true ? markup` class="figure"` : emptyHtml);
  const cell = (content: string | SafeHtml, index: number) =>
    index === 0
      ? markup`<th role="rowheader" scope="row">${content}</th>`
      : markup`<td role="cell" data-title="${columns[index]?.title ?? ''}"${kind(index)}>${content}</td>`;
  const row = (cells: readonly (string | SafeHtml)[]) => markup`<tr role="row">${cells.map(cell)}</tr>\n`;
  const head = columns.map(({ title }, index) => markup`<th role="columnheader" scope="col"${kind(index)}>${title}</th>`);
  return markup`<div class="scroll" role="region" tabindex="0" aria-label="${caption}">
    <table role="table">
      <caption>${caption}</caption>
      <thead role="rowgroup"><tr role="row">${head}</tr></thead>
      <tbody role="rowgroup">
${rows.map(row)}</tbody>
    </table>
  </div>\n`;
}

export function renderHtmlSection(id: string, title: string, ...content: readonly SafeHtml[]): SafeHtml {
  return markup`<section id="${id}" aria-labelledby="${id}-title">
    <h2 id="${id}-title">${title}</h2>
    ${content}
  </section> `;
}

/** Renders a `<details>` element. The print stylesheet always expands it. */
export function renderCollapsibleHtml(summary: string, open: boolean, content: SafeHtml): SafeHtml {
  return markup`<details${open ? markup` open` : emptyHtml}><summary>${summary}</summary>
${content}</details>\n`;
}
