import { listWords } from './tokens.ts';

export type PlaceholderCategory = 'name' | 'address' | 'path' | 'text' | 'field' | 'file';

export interface RedactionCount {
  readonly what: PlaceholderCategory;
  readonly times: number;
  readonly different: number;
}

/** Gives each distinct value its own numbered placeholder, so that a reader can follow one guest or host through the files. */
export class Placeholders {
  readonly #categories = new Map<PlaceholderCategory, { times: number; readonly numbers: Map<string, number> }>();

  /** Case, punctuation and line breaks do not make a value distinct, because messages change them. */
  replace(value: string, category: PlaceholderCategory = categorize(value)): string {
    const seen = this.#categories.get(category) ?? { times: 0, numbers: new Map<string, number>() };
    const key = listWords(value).join(' ');
    const number = seen.numbers.get(key) ?? seen.numbers.size + 1;
    seen.numbers.set(key, number);
    seen.times += 1;
    this.#categories.set(category, seen);
    return `[${category} ${number}]`;
  }

  get counts(): readonly RedactionCount[] {
    return [...this.#categories].map(([what, { times, numbers }]) => ({ what, times, different: numbers.size }));
  }
}

function categorize(value: string): PlaceholderCategory {
  const [word = '', ...others] = listWords(value);
  if (others.length > 0) return 'text';
  if (word.startsWith('/')) return 'path';
  return /[:@]|^\d+(\.\d+){3}$/.test(word) ? 'address' : 'name';
}
