/**
 * Renders one Markdown page as a part of the manual's single file. `docs/guide.md` gets the anchor `docs/guide`, and its sections get
 * `docs/guide/SECTION` with GitHub's names. The entry of a problem code or an exit code also gets that code as an anchor.
 */
import { posix } from 'node:path';
import GithubSlugger from 'github-slugger';
import MarkdownIt from 'markdown-it';
import type Token from 'markdown-it/lib/token.mjs';
import type { SafeHtml } from '../../src/report/html/markup.ts';

export interface Page {
  /** The path in the repository. */
  readonly path: string;
  readonly id: string;
  readonly title: string;
  readonly html: SafeHtml;
  /** Its links to pages of the manual, each with the heading above it. */
  readonly links: readonly { readonly path: string; readonly heading: string }[];
}

const problemsPage = 'docs/problems.md';
const pictureTypes: Readonly<Record<string, string>> = { '.png': 'image/png', '.svg': 'image/svg+xml', '.webp': 'image/webp' };

const markdown = new MarkdownIt({ html: true });
// Comments hold directives for tests. Any other HTML is a placeholder such as <name>, so it is shown as text.
markdown.renderer.rules.html_block = markdown.renderer.rules.html_inline = (tokens, index) =>
  markdown.utils.escapeHtml(tokens[index]?.content.replaceAll(/<!--[^]*?-->/g, '') ?? '');
// What scrolls sideways must be reachable with the keyboard.
markdown.renderer.rules.table_open = () => '<div class="table" tabindex="0"><table>\n';
markdown.renderer.rules.table_close = () => '</table></div>\n';
markdown.renderer.rules.fence = markdown.renderer.rules.code_block = (tokens, index) => {
  const { content = '', info } = tokens[index] ?? {};
  const code = markdown.utils.escapeHtml(content);
  return `<pre tabindex="0"><code>${info === 'console' ? code.replaceAll(/^\$ .*/gm, '<b>$&</b>') : code}</code></pre>\n`;
};

/**
 * @param pages The paths of all pages. A link to any other file becomes plain text.
 * @param read Reads a file of the repository.
 */
export function renderPage(path: string, pages: readonly string[], read: (path: string) => Buffer): Page {
  const tokens = markdown.parse(String(read(path)), {});
  const slugger = new GithubSlugger();
  const links: Page['links'][number][] = [];
  let title: string | undefined;
  let heading = '';
  for (const [index, token] of tokens.entries()) {
    const opener = tokens[index - 1];
    const children = token.children ?? [];
    if (opener?.type === 'heading_open') {
      heading = getText(token);
      title ??= heading;
      opener.attrSet('id', toAnchor(path, slugger.slug(heading)));
    }
    if (token.type === 'table_open') labelCells(tokens.slice(index));
    if (path === problemsPage) markEntry(tokens, index);
    for (const [position, child] of children.entries()) {
      if (child.type === 'image') child.attrSet('src', toDataUrl(resolve(path, child.attrGet('src') ?? ''), read));
      const href = child.attrGet('href');
      if (href === null || /^[a-z]+:/.test(href)) continue;
      const [file = '', section] = href.split('#');
      const target = resolve(path, file);
      // A link to a missing page stays a link, so that a test finds it.
      if (pages.includes(target) || /^docs\/.*\.md$/.test(target)) {
        child.attrSet('href', `#${toAnchor(target, section)}`);
        links.push({ path: target, heading });
      } else unlink(children, position);
    }
  }
  return {
    path,
    id: toAnchor(path),
    title: title ?? path,
    html: { source: markdown.renderer.render(tokens, markdown.options, {}) },
    links,
  };
}

function resolve(page: string, file: string): string {
  return file === '' ? page : posix.join(posix.dirname(page), file);
}

function toAnchor(page: string, section?: string): string {
  return `${page.replace(/\.md$/, '')}${section === undefined ? '' : `/${section}`}`;
}

/** An entry is a heading that begins with its code, or a table row that begins with an exit code. */
function markEntry(tokens: readonly Token[], index: number): void {
  const [first] = tokens[index]?.children?.filter(({ content }) => content !== '') ?? [];
  if (first?.type !== 'code_inline') return;
  const isExitCodeRow = tokens[index - 2]?.type === 'tr_open' && /^\d$/.test(first.content);
  if (tokens[index - 1]?.type === 'heading_open' || isExitCodeRow) first.attrSet('id', first.content);
}

/** A phone shows a row's cells below each other, so each needs the name of its column. The tokens begin with the table. */
function labelCells(tokens: readonly Token[]): void {
  const table = tokens.slice(
    0,
    tokens.findIndex(({ type }) => type === 'table_close'),
  );
  const labels = table.filter((_token, index) => table[index - 1]?.type === 'th_open').map(getText);
  if (labels.length < 3) return;
  for (const [index, cell] of table.filter(({ type }) => type === 'td_open').entries())
    cell.attrSet('data-label', labels[index % labels.length] ?? '');
}

function getText({ children }: Token): string {
  return (children ?? []).map(({ type, content }) => (type === 'html_inline' ? '' : content)).join('');
}

function unlink(tokens: readonly Token[], position: number): void {
  for (const token of [tokens[position], tokens.slice(position).find(({ type }) => type === 'link_close')])
    if (token !== undefined) token.hidden = true;
}

function toDataUrl(path: string, read: (path: string) => Buffer): string {
  const type = pictureTypes[posix.extname(path)];
  if (type === undefined) throw new Error(`the manual cannot embed ${path}: use one of ${Object.keys(pictureTypes).join(', ')}`);
  return `data:${type};base64,${read(path).toString('base64')}`;
}
