/** Splits text into the units that the bundle keeps or removes as a whole. */

/** Everything but white space and common punctuation counts as a letter, so that no script or symbol passes unchecked. */
const letter = String.raw`[^\s!-/:-@\[-\x60{-~\u2026\u2192\u2713\u00b7\u2013\u2014]`;
const url = String.raw`(?<!\w)[a-z][a-z+]{1,20}:\/\/\S*[^\s.,;:)'"]`;
const path = String.raw`(?<!${letter}|[)\]])\/[^\s'",;:()]*${letter}`;
const ipv6OrMac = String.raw`(?<!\w)(?:[\da-f]{0,4}:){2,7}[\da-f]{1,4}(?![\w.])`;
const compound = String.raw`${letter}+(?:[._+~@-]+${letter}+){0,100}`;
const tokenPattern = new RegExp([url, path, ipv6OrMac, compound].join('|'), 'gi');

export interface Token {
  /** The token in lower case. */
  readonly word: string;
  readonly start: number;
  readonly end: number;
}

/** A URL, a path, an address, a host name and a hyphenated name are one token each, so none of them is public because its parts are. */
export function tokenize(text: string): readonly Token[] {
  return Array.from(text.matchAll(tokenPattern), ({ 0: found, index = 0 }) => ({
    word: found.toLowerCase(),
    start: index,
    end: index + found.length,
  }));
}

export function listWords(text: string): readonly string[] {
  return tokenize(text).map(({ word }) => word);
}

export function splitAtSpaces(list: string): readonly string[] {
  return list.trim().split(/\s+/);
}
