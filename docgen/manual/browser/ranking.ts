/** Finds and orders the sections of the manual that match a query. It needs no browser. */

/** A heading with the text up to the next one. */
export interface Section {
  /** The heading's anchor, which begins with the path of its page. */
  readonly id: string;
  readonly title: string;
  readonly page: string;
  readonly text: string;
}

/** Most readers want a guide. These pages have so many entries that they would fill the first hits for any common word. */
const cataloguePattern = /^(docs\/(commands|configuration|problems|json|metrics|limits)|SECURITY|TESTING)\//;

export function splitQuery(query: string): readonly string[] {
  return query.toLowerCase().replaceAll('e-mail', 'email').match(/\S+/g) ?? [];
}

/** It matches only at the start of a word, because "roll" would otherwise find every "proxroll". */
export function toPattern(...words: readonly string[]): RegExp {
  const escaped = words.map((word) => word.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
  return new RegExp(`(?:^|[^a-z])${escaped.join('[a-z]*[ -]')}`, 'i');
}

/** A section must have every word. Words in its heading count most, and equal sections keep the manual's order. */
export function search(words: readonly string[], sections: readonly Section[]): readonly Section[] {
  const patterns = words.map((word) => toPattern(word));
  const phrase = toPattern(...words);
  const count = (text: string): number => patterns.filter((pattern) => pattern.test(text)).length;
  const score = ({ id, title, page, text }: Section): number =>
    (title.toLowerCase() === words.join(' ') ? 100 : 0) +
    4 * count(title) +
    count(page) +
    (phrase.test(text) ? 2 * words.length : 0) +
    (cataloguePattern.test(id) ? 0 : 2);
  return sections.filter(({ title, page, text }) => count(`${page} ${title} ${text}`) === words.length).sort((a, b) => score(b) - score(a));
}
