/**
 * Collects the words that one run adds to the public ones, and its private values. Those are needed because a private value can consist of
 * public words: a guest may be called `backup`, and the reason for a hold is ordinary English.
 */
import { listStrings, mapDocument } from './map-document.ts';
import type { FieldClass } from './public-fields.ts';
import { isPublicWord, isStandardName } from './public-words.ts';
import { listWords } from './tokens.ts';

const guestTitlePattern = /\b(?:vm|ct) (\d{3,9}) \(([^()]{1,255})\)/g;

/** A message quotes a hold file from here to its end. */
const holdTextPattern = /(?:\/hold|\/maintenance|\/\S{1,255} (?:says|exists|in it)): ([^]+)/;

/** A longer value is recognised by any three consecutive words, because messages cut texts short. */
export const phraseWords = 3;

const shapes = { package: /^[a-z\d*][\w.+*-]*(:[a-z\d]+)?(=\d[\w.+~:-]*)?$/i, version: /^[\d*][\w.+~:*^-]*$/ } as const;

export function hasShapeOf(fieldClass: keyof typeof shapes, text: string): boolean {
  return shapes[fieldClass].test(text);
}

export class RunVocabulary {
  readonly #nodes = new Set<string>();
  readonly #publicWords = new Set<string>();
  readonly #privatePhrases = new Set<string>();

  addDocument(document: unknown): void {
    mapDocument(document, {
      mapString: (text, fieldClass) => {
        this.#addString(text, fieldClass);
        return text;
      },
      mapUnknownField: (name, value) => {
        for (const text of listStrings(value)) this.addPrivateValue(text);
        return [name, value];
      },
    });
  }

  #addString(text: string, fieldClass: FieldClass): void {
    for (const [, vmid = '', name = ''] of text.matchAll(guestTitlePattern)) {
      this.#publicWords.add(vmid);
      this.addPrivateValue(name);
    }
    if (fieldClass === 'node') this.#nodes.add(text.toLowerCase());
    else if (fieldClass === 'step') this.#addStepId(text);
    else if (fieldClass === 'message') this.addPrivateValue(holdTextPattern.exec(text)?.[1] ?? '');
    else if (fieldClass === 'package' || fieldClass === 'version') {
      if (hasShapeOf(fieldClass, text)) for (const word of listWords(text)) this.#publicWords.add(word);
    } else if (fieldClass !== 'code' && parseGuestReference(text) === undefined) this.addPrivateValue(text);
  }

  #addStepId(id: string): void {
    const [stage, machine = ''] = id.split('/');
    if (stage === 'pve') this.#nodes.add(machine.toLowerCase());
  }

  addPrivateValue(text: string): void {
    // The name in a guest's title is a private value of its own, and the VMID is public.
    const words = listWords(text.replaceAll(guestTitlePattern, '$2'));
    if (isStandardName(words.join(' '))) return;
    // Hiding a small number everywhere would hide counts and VMIDs, and would reveal the number.
    if (words.length === 0 || (words.length === 1 && /^\d{1,5}$/.test(words.join('')))) return;
    for (let start = 0; start === 0 || start + phraseWords <= words.length; start += 1)
      this.#privatePhrases.add(words.slice(start, start + phraseWords).join(' '));
  }

  isNode(name: string): boolean {
    return this.#nodes.has(name.toLowerCase());
  }

  isPublicWord(word: string): boolean {
    // A Ceph daemon has a number, or the name of its node.
    const bare = word.replace(/^(restart-)?(osd|mon|mgr|mds)\./, '');
    return this.#nodes.has(bare) || this.#publicWords.has(word) || isPublicWord(bare);
  }

  isPrivatePhrase(phrase: string): boolean {
    return this.#privatePhrases.has(phrase) && !this.#nodes.has(phrase);
  }
}

/** Splits `vm 101 (db)` into `vm 101` and `db`. An HA service id, such as `vm:101`, has no name. */
export function parseGuestReference(text: string): { readonly id: string; readonly name: string | undefined } | undefined {
  const [, id, name] = /^((?:vm|ct)[ :]\d{3,9})(?: \(([^()]{1,255})\))?$/.exec(text) ?? [];
  return id === undefined ? undefined : { id, name };
}
