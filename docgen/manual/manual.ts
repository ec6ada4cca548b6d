/**
 * Builds the whole manual as one self-contained HTML file, which pveproxy serves as `/pve-docs/proxroll.html`. pveproxy finds new folders
 * only when it starts, and refuses WebP pictures; see `add_dirs` and `$file_extension_info` in AnyEvent.pm of pve-http-server. A single
 * file also keeps the anchors to which earlier releases link.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { markup, type SafeHtml } from '../../src/report/html/markup.ts';
import { cssColourVariables } from '../../src/report/html/stylesheet.ts';
import { renderPage, type Page } from './page.ts';

const frontPage = 'README.md';
const contentsPage = 'docs/README.md';

/** @param root The root of the repository. */
export function renderManual(root: string): string {
  const read = (path: string) => readFileSync(join(root, path));
  const docs = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.md'));
  const paths = [frontPage, ...docs.sort().map((name) => `docs/${name}`), 'SECURITY.md', 'TESTING.md'];
  const pages = sortPages(paths.map((path) => renderPage(path, paths, read)));
  const contents = pages.find(({ path }) => path === contentsPage);
  const script = compile(root, 'docgen/manual/browser/search.ts');
  const scriptHash = createHash('sha256').update(script).digest('base64');
  return markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'sha256-${scriptHash}'; base-uri 'none'; form-action 'none'">
<title>proxroll manual</title>
<style>${{ source: `${cssColourVariables}\n${String(read('docgen/manual/browser/style.css'))}` }}</style>
</head>
<body>
<header><a class="brand" href="#README">proxroll</a>
<input type="search" aria-label="Search the manual" placeholder="Search" hidden>
${contents === undefined ? [] : [markup`<a href="#${contents.id}">Contents</a>`]}</header>
<nav aria-label="Pages">${renderNavigation(pages, contents)}</nav>
<main>
<output hidden></output>
${pages.map((page, index) => renderArticle(page, pages[index + 1]))}</main>
<script type="module">${{ source: script }}</script>
</body>
</html>
`.source;
}

/** The build bundles this module, and esbuild cannot be part of a bundle, so it is required instead of imported. */
function compile(root: string, path: string): string {
  const { buildSync } = createRequire(import.meta.url)('esbuild') as typeof import('esbuild');
  const { outputFiles } = buildSync({ absWorkingDir: resolve(root), entryPoints: [path], bundle: true, format: 'esm', write: false });
  return outputFiles.map(({ text }) => text).join('');
}

/** The table of contents gives the order. Pages that it does not name come last. */
function sortPages(pages: readonly Page[]): readonly Page[] {
  const links = pages.find(({ path }) => path === contentsPage)?.links ?? [];
  const order = new Set([frontPage, contentsPage, ...links.map(({ path }) => path), ...pages.map(({ path }) => path)]);
  return [...order].flatMap((wanted) => pages.filter(({ path }) => path === wanted));
}

/** Each page is listed below the heading under which the table of contents first names it. */
function renderNavigation(pages: readonly Page[], contents: Page | undefined): readonly SafeHtml[] {
  const listed = pages.filter((page) => page !== contents && page.path !== frontPage);
  const getGroup = (page: Page) => contents?.links.find(({ path }) => path === page.path)?.heading ?? 'More';
  return [...new Set(listed.map(getGroup))].map((group) => {
    const items = listed.filter((page) => getGroup(page) === group).map(({ id, title }) => markup`<li><a href="#${id}">${title}</a></li>`);
    return markup`<b>${group}</b><ul>${items}</ul>\n`;
  });
}

function renderArticle({ id, html }: Page, next: Page | undefined): SafeHtml {
  const footer = next === undefined ? [] : [markup`<footer><a href="#${next.id}">Next page: ${next.title}</a></footer>`];
  return markup`<article id="${id}">\n${html}${footer}</article>\n`;
}
