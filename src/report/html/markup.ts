/** HTML in which whatever comes from outside is text: a value can only get in through `markup`, which escapes it. */
import { toSingleLine } from '../../model/text/untrusted-text.ts';

export interface SafeHtml {
  readonly source: string;
}

type Value = string | number | SafeHtml | readonly SafeHtml[];

export const emptyHtml: SafeHtml = { source: '' };

/** A template: strings and numbers are escaped, markup is not. */
export function markup(parts: TemplateStringsArray, ...values: readonly Value[]): SafeHtml {
  return { source: parts.map((part, index) => `${part}${index < values.length ? renderValue(values[index] ?? '') : ''}`).join('') };
}

function renderValue(value: Value): string {
  if (typeof value === 'string') return escapeHtml(value);
  if (typeof value === 'number') return String(value);
  return 'source' in value ? value.source : value.map(({ source }) => source).join('');
}

/** For text and for attributes in double quotes. Control characters go: they are no part of any text of ours. */
function escapeHtml(text: string): string {
  const entities: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#39;' };
  return toSingleLine(text).replaceAll(/[&<>"']/g, (mark) => entities[mark] ?? '');
}

export interface HtmlTableColumn {
  readonly title: string;
  /** Figures stand under each other at the right. */
  readonly isNumeric?: boolean;
}

/**
 * A table whose first column names its row. On a phone each row stands alone, with its titles beside the cells; the roles keep it a table for
 * those who hear it, whatever its looks.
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

/** A part of the page, under its own heading. */
export function renderHtmlSection(id: string, title: string, ...content: readonly SafeHtml[]): SafeHtml {
  return markup`<section id="${id}" aria-labelledby="${id}-title">
    <h2 id="${id}-title">${title}</h2>
    ${content}
  </section> `;
}

/** What is long is folded away; on paper it is open. */
export function renderCollapsible(summary: string, open: boolean, content: SafeHtml): SafeHtml {
  return markup`<details${open ? markup` open` : emptyHtml}><summary>${summary}</summary>
${content}</details>\n`;
}
