/**
 * Invents replacements that a parser accepts in place of the original. They are numbered in the order of their first use, so the original
 * cannot be computed from them.
 */
import type { RedactionCount } from '../placeholders.ts';

const ipv4Template = toBits([10, 85, 85, 85], 8);
const ipv6Template = toBits([0xfd55, ...Array<number>(7).fill(0x5555)], 16);

export class Pseudonyms {
  readonly #seen = {
    name: { times: 0, numbers: new Map<string, number>() },
    address: { times: 0, numbers: new Map<string, number>() },
  };
  /** Holds the bit that first followed each prefix of an address. */
  readonly #firstBits = new Map<string, string>();

  /** Returns `xxa`, `xxb` and so on. It keeps what often trips a parser: capitals, a leading digit and a letter outside ASCII. */
  replaceWord(word: string): string {
    if (/^[\da-f]{8,}$/i.test(word)) return this.replaceHexDigits(word);
    const letters = (this.#count('name', word) - 1)
      .toString(26)
      .replaceAll(/./g, (digit) => String.fromCodePoint(97 + Number.parseInt(digit, 26)));
    const pseudonym = `${/^\d/.test(word) ? '0' : ''}${/^[A-Z]/.test(word) ? 'X' : 'x'}x${letters}${/\W/.test(word) ? '\u00e9' : ''}`;
    return isUpperCase(word) ? pseudonym.toUpperCase() : pseudonym;
  }

  /** Replaces a MAC address, a UUID or a similar id, and keeps its length and punctuation. */
  replaceHexDigits(id: string): string {
    const original = id.replaceAll(/[^\da-f]/gi, '');
    const digits = `${this.#count('address', original)}`.padStart(original.length, /[A-F]/.test(id) ? 'A' : 'a');
    let index = 0;
    return id.replaceAll(/[\da-f]/gi, () => digits.charAt(index++));
  }

  replaceIpv4(address: string): string {
    if (/^(127\.|255\.|0\.0\.0\.0$)/.test(address)) return address;
    return fromBits(this.#replaceBits(toBits(address.split('.').map(Number), 8), ipv4Template), 8).join('.');
  }

  replaceIpv6(address: string): string {
    if (address === '::' || address === '::1') return address;
    const [head = [], tail = []] = address.split('::').map((half) => (half.match(/\w+/g) ?? []).map((group) => Number.parseInt(group, 16)));
    const bits = toBits([...head, ...Array<number>(8 - head.length - tail.length).fill(0), ...tail], 16);
    const groups = fromBits(this.#replaceBits(bits, ipv6Template), 16).map((group) => group.toString(16));
    return head[0] === 0xfe80 ? `fe80::${groups.slice(4).join(':')}` : groups.join(':');
  }

  get counts(): readonly RedactionCount[] {
    return (['name', 'address'] as const).map((what) => ({
      what,
      times: this.#seen[what].times,
      different: this.#seen[what].numbers.size,
    }));
  }

  /** Two replacements share as many leading bits as their originals, so that they are in the same subnets. Nothing else is kept. */
  #replaceBits(bits: string, template: string): string {
    this.#count('address', bits);
    return bits.replaceAll(/./g, (bit, index: number) => {
      const prefix = `${bits.length}/${bits.slice(0, index)}`;
      if (!this.#firstBits.has(prefix)) this.#firstBits.set(prefix, bit);
      return (this.#firstBits.get(prefix) === bit) === (template[index] === '1') ? '1' : '0';
    });
  }

  /** Counts one use of a value, and returns its number. */
  #count(category: 'name' | 'address', value: string): number {
    const seen = this.#seen[category];
    const number = seen.numbers.get(value.toLowerCase()) ?? seen.numbers.size + 1;
    seen.numbers.set(value.toLowerCase(), number);
    seen.times += 1;
    return number;
  }
}

function isUpperCase(word: string): boolean {
  return /[A-Z]/.test(word) && !/[a-z]/.test(word);
}

function toBits(groups: readonly number[], width: number): string {
  return groups.map((group) => group.toString(2).padStart(width, '0')).join('');
}

function fromBits(bits: string, width: number): readonly number[] {
  return Array.from({ length: bits.length / width }, (_, index) => Number.parseInt(bits.slice(index * width, (index + 1) * width), 2));
}
