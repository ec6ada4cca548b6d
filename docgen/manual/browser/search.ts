/** Searches the manual in the browser, and marks the page that is shown. Everything else works without scripts. */
import { search, splitQuery, toPattern, type Section } from './ranking.ts';

const maxResults = 30;
const excerptLength = 180;
const headings = 'h1, h2, h3, h4';
let sections: readonly Section[] | undefined;

function listSections(): readonly Section[] {
  return [...document.querySelectorAll(headings)].map((heading) => {
    let text = '';
    for (let next = heading.nextElementSibling; next !== null && !next.matches(`${headings}, footer`); next = next.nextElementSibling)
      text += ` ${next.textContent}`;
    const page = getTitle(heading.closest('article'));
    return { id: heading.id, title: heading.textContent, page, text: text.replaceAll(/\s+/g, ' ').trim() };
  });
}

function getTitle(article: Element | null): string {
  return article?.querySelector('h1')?.textContent ?? '';
}

function createElement(name: string, ...children: readonly (Node | string)[]): HTMLElement {
  const element = document.createElement(name);
  element.append(...children);
  return element;
}

function renderResult({ id, title, page, text }: Section, words: readonly string[]): HTMLElement {
  const position =
    [words, ...words.map((word) => [word])].map((wanted) => text.search(toPattern(...wanted))).find((found) => found >= 0) ?? 0;
  const start = text.lastIndexOf(' ', position - excerptLength / 3) + 1;
  const end = start + excerptLength;
  const link = createElement('a', title === page ? title : `${page} › ${title}`);
  link.setAttribute('href', `#${id}`);
  return createElement('p', link, createElement('small', start > 0 ? '… ' : '', text.slice(start, end), text.length > end ? '…' : ''));
}

function showResults(query: string, results: HTMLElement): void {
  const words = splitQuery(query);
  results.hidden = words.length === 0;
  if (words.length === 0) return;
  sections ??= listSections();
  const found = search(words, sections);
  const limit = found.length > maxResults ? `. These are the first ${maxResults}` : '';
  const summary = found.length === 0 ? 'No section has all of these words.' : `Sections found: ${found.length}${limit}.`;
  results.replaceChildren(createElement('p', summary), ...found.slice(0, maxResults).map((section) => renderResult(section, words)));
  scrollTo(0, 0);
}

function markPage(): void {
  const article = document.getElementById(location.hash.slice(1))?.closest('article') ?? document.querySelector('article');
  document.title = `${getTitle(article)} · proxroll manual`;
  for (const link of document.querySelectorAll<HTMLAnchorElement>('nav a'))
    link.ariaCurrent = link.hash === `#${article?.id}` ? 'page' : null;
}

function enableSearch(field: HTMLInputElement, results: HTMLElement): void {
  field.hidden = false;
  for (const type of ['input', 'click']) field.addEventListener(type, () => showResults(field.value, results));
  // The page must be visible again before the browser scrolls to the link's target.
  addEventListener('click', ({ target }) => {
    if (target instanceof Element && target.closest('a') !== null) results.hidden = true;
  });
  addEventListener('hashchange', () => {
    results.hidden = true;
  });
}

const field = document.querySelector('input');
const results = document.querySelector('output');
if (field !== null && results !== null) enableSearch(field, results);
addEventListener('hashchange', markPage);
markPage();
