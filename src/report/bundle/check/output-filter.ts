/**
 * Replaces the names and addresses in commands and their output, so that both can still be parsed and still refer to each other. A word is
 * private unless it is known. Numbers, punctuation, nodes, packages and versions stay.
 */
import { isStandardName } from '../public-words.ts';
import { findNamePositions, isDistinctiveName } from './name-positions.ts';
import { isPublicOutputWord, wordPattern } from './output-words.ts';
import type { Pseudonyms } from './pseudonyms.ts';

/** These look like addresses or ids: pvestatd's figures, the process and times of a task, a PCI slot, and the bytes of an EFI variable. */
const publicFigurePattern =
  /(?=:)(?<=^pve[\w.-]{1,20}\/[^\n]{1,400})(?::(?:[\d.e+-]{0,30}|U)(?=:|$)){8,60}$|\b(?=[\dA-F]{8,9}\b)(?<=UPID:[\w.-]{1,64}:(?:[\dA-F]{8,9}:){0,2}|UPID:\S{1,300} (?:\d )?)[\dA-F]+|\b0000:[\da-f]{2}:[\da-f]{2}\.\d\b|^(?: [\da-f]{2}){1,16}$|4a67b082-0a4c-41cf-b6c7-440b29bb8c4f/gm;

const octet = String.raw`(?:25[0-5]|2[0-4]\d|[01]?\d?\d)`;
const ipv4Pattern = new RegExp(String.raw`(?<!\d)${octet}(?:\.${octet}){3}(?!\d)`, 'g');
const groups = String.raw`[\da-f]{1,4}(?::[\da-f]{1,4}){0,6}`;
const ipv6Pattern = new RegExp(
  String.raw`(?<![a-z\d])[\da-f]{3,4}(?:(?::[\da-f]{1,4}){7}|(?::${groups})?::(?:${groups})?)(?![a-z\d])`,
  'gi',
);

/** Matches MAC addresses, fingerprints, UUIDs, the ids of FAT partitions, and an IPv4 address as part of a host name. */
const hexIdPattern =
  /(?<![a-z\d])(?:[\da-f]{1,4}(?::[\da-f]{1,4}){5,64}|[\da-f]{2}(?:-[\da-f]{2}){5}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|(?<!\d-)[\da-f]{4}-[\da-f]{4}|\d{1,3}(?:-\d{1,3}){3})(?![a-z\d])/gi;

const packageWordPattern = /[a-z\d][\w.+~-]*/gi;
const packageLinePattern = /^(?:[a-z][a-zA-Z][ R]\t\S+\t\d\S*|(?:Inst|Conf|Remv) \S+(?: \[\d\S*\])?(?: \(\d\S*)?)/gm;
const nodePattern = /(?:^\/etc\/pve\/nodes\/|"(?:nodename|node)": ?"|"(?=[\w-]+": \{ "id": \d+, "online"))([\w-]+)(?=[/"])/gm;

export class OutputFilter {
  readonly nodes = new Set<string>();
  readonly names = new Set<string>();
  readonly #packageWords = new Set<string>();
  /** Holds the lengths of the distinctive names by their first word, because a cluster can have thousands. */
  readonly #nameLengths = new Map<string, Set<number>>();
  readonly #pseudonyms: Pseudonyms;

  constructor(pseudonyms: Pseudonyms) {
    this.#pseudonyms = pseudonyms;
  }

  /** Collects the nodes, packages and names of an output. Call it for every output before filtering the first. */
  learn(text: string, command: string): void {
    if (command.includes('/etc/pve/')) for (const [, node = ''] of text.matchAll(nodePattern)) this.nodes.add(node);
    if (/\b(dpkg-query|apt-get)\b/.test(command))
      for (const word of text.match(packageLinePattern)?.join(' ').match(packageWordPattern) ?? []) this.#packageWords.add(word);
    for (const { name } of findNamePositions(text, command)) this.learnName(name);
  }

  learnName(name: string): void {
    this.names.add(name);
    if (!isDistinctiveName(name)) return;
    const [first = ''] = name.split(/[^a-z\d]/i);
    this.#nameLengths.set(first, (this.#nameLengths.get(first) ?? new Set<number>()).add(name.length));
  }

  filterName(name: string): string {
    return isStandardName(name) ? name : this.#replace(name, new Uint8Array(name.length).fill(1));
  }

  filterText(text: string, command = ''): string {
    const isName = new Uint8Array(text.length);
    for (const { name, start } of findNamePositions(text, command)) isName.fill(1, start, start + name.length);
    for (const { 0: word, index = 0 } of text.matchAll(/[a-z\d]+/gi))
      for (const length of this.#nameLengths.get(word) ?? []) {
        const name = text.slice(index, index + length);
        if (this.names.has(name) && !this.#packageWords.has(name) && !/[a-z\d]/i.test(text.charAt(index + length)))
          isName.fill(1, index, index + length);
      }
    return this.#replace(text, isName);
  }

  /** @param isName - Has a 1 for each character that belongs to a name. */
  #replace(text: string, isName: Uint8Array): string {
    const pseudonyms = this.#pseudonyms;
    const nodes = [...this.nodes].filter((node) => /^[\w-]+$/.test(node)).sort((a, b) => b.length - a.length);
    const isPackageWord = (word: string): boolean => this.#packageWords.has(word) && !/^([\da-f]+|\d+(\.\d+){3})$/.test(word);
    return replaceInOrder(text, [
      [publicFigurePattern, ([figure]) => figure],
      [packageWordPattern, ({ 0: word, index = 0 }) => (isName[index] === 0 && isPackageWord(word) ? word : undefined)],
      [ipv4Pattern, ([address]) => pseudonyms.replaceIpv4(address)],
      [ipv6Pattern, ({ 0: address, index = 0 }) => (isIpv6Address(address, text, index) ? pseudonyms.replaceIpv6(address) : undefined)],
      [hexIdPattern, ([id]) => (/^[0:]+$/.test(id) ? id : pseudonyms.replaceHexDigits(id))],
      [new RegExp(String.raw`(?<![\p{L}\d\\])(?:${nodes.join('|') || '$^'})(?![\p{L}\d])`, 'gu'), ([node]) => node],
      [
        wordPattern,
        ({ 0: word, 1: escape, index = 0 }) =>
          escape !== undefined || (isName[index] === 0 && isPublicOutputWord(word)) ? undefined : pseudonyms.replaceWord(word),
      ],
    ]);
  }
}

/** The VMID at the end of `pool:office::100,101::` looks like the start of an address. */
function isIpv6Address(candidate: string, text: string, index: number): boolean {
  return candidate.split(/:+/).length <= 8 && !text.startsWith('pool:', text.lastIndexOf('\n', index) + 1);
}

type ReplacementRule = readonly [pattern: RegExp, replace: (match: RegExpMatchArray) => string | undefined];

/** Each rule sees only the text for which no earlier rule has returned a replacement. */
function replaceInOrder(text: string, rules: readonly ReplacementRule[]): string {
  let edits: readonly Edit[] = [];
  let rest = text;
  for (const [pattern, replace] of rules) {
    const found: Edit[] = [];
    for (const match of rest.matchAll(pattern)) {
      const replacement = replace(match);
      if (replacement !== undefined) found.push({ start: match.index ?? 0, length: match[0].length, replacement });
    }
    rest = applyEdits(
      rest,
      found.map((edit) => ({ ...edit, replacement: ' '.repeat(edit.length) })),
    );
    edits = [...edits, ...found].sort((a, b) => a.start - b.start);
  }
  return applyEdits(text, edits);
}

interface Edit {
  readonly start: number;
  readonly length: number;
  readonly replacement: string;
}

function applyEdits(text: string, edits: readonly Edit[]): string {
  let result = '';
  let copied = 0;
  for (const { start, length, replacement } of edits) {
    result += text.slice(copied, start) + replacement;
    copied = start + length;
  }
  return result + text.slice(copied);
}
