/** Keeps what is public in a string or a document, and replaces the rest with placeholders. */
import { mapDocument } from './map-document.ts';
import type { Placeholders } from './placeholders.ts';
import { mapPrivateSettingValue } from './public-config.ts';
import type { FieldClass } from './public-fields.ts';
import { isPublicWord, isStandardName } from './public-words.ts';
import { hasShapeOf, parseGuestReference, phraseWords, type RunVocabulary } from './run-vocabulary.ts';
import { listWords, tokenize, type Token } from './tokens.ts';

export class PublicFilter {
  readonly #vocabulary: RunVocabulary;
  readonly #placeholders: Placeholders;

  constructor(vocabulary: RunVocabulary, placeholders: Placeholders) {
    this.#vocabulary = vocabulary;
    this.#placeholders = placeholders;
  }

  filterDocument(document: unknown): unknown {
    return mapDocument(document, {
      mapString: (text, fieldClass) => this.#filterString(text, fieldClass),
      mapUnknownField: (name, value) => [
        this.#placeholders.replace(name, 'field'),
        this.#placeholders.replace(JSON.stringify(value), 'text'),
      ],
    });
  }

  #filterString(text: string, fieldClass: FieldClass): string {
    switch (fieldClass) {
      case 'code':
        return listWords(text).every(isPublicWord) ? text : this.filterMessage(text);
      case 'message':
        return this.filterMessage(text);
      case 'step':
        return text
          .split('/')
          .map((part, index) => this.#filterString(part, index === 1 ? 'private' : 'code'))
          .join('/');
      case 'setting':
        return mapPrivateSettingValue(text, (value) => this.filterName(value));
      case 'package':
      case 'version':
        return hasShapeOf(fieldClass, text) ? text : this.filterMessage(text);
      case 'node':
      case 'private':
        return this.filterName(text);
    }
  }

  /** Replaces a value as a whole, unless it is the name of a node, a VMID or a name that every installation has. */
  filterName(text: string): string {
    if (text === '' || isStandardName(text) || this.#vocabulary.isNode(text)) return text;
    const guest = parseGuestReference(text);
    if (guest === undefined) return this.#placeholders.replace(text);
    return guest.name === undefined ? guest.id : `${guest.id} (${this.filterName(guest.name)})`;
  }

  /** Keeps the public words of a message or log, unless they are part of a private value. */
  filterMessage(text: string): string {
    let result = '';
    let copied = 0;
    for (const { start, end } of this.#findPrivateSpans(tokenize(text))) {
      result += text.slice(copied, start) + this.#placeholders.replace(text.slice(start, end));
      copied = end;
    }
    return result + text.slice(copied);
  }

  /** Overlapping phrases become one span, so that a quoted value gets the same placeholder as its own field. */
  #findPrivateSpans(tokens: readonly Token[]): readonly { readonly start: number; readonly end: number }[] {
    const spans: { start: number; end: number }[] = [];
    for (const [index, { word, start, end: wordEnd }] of tokens.entries()) {
      let end = this.#vocabulary.isPublicWord(word) ? undefined : wordEnd;
      let phrase = '';
      for (const next of tokens.slice(index, index + phraseWords)) {
        phrase += phrase === '' ? next.word : ` ${next.word}`;
        if (this.#vocabulary.isPrivatePhrase(phrase)) end = next.end;
      }
      if (end === undefined) continue;
      const last = spans.at(-1);
      if (last !== undefined && start < last.end) last.end = Math.max(last.end, end);
      else spans.push({ start, end });
    }
    return spans;
  }
}
