/**
 * Seeded randomness. Each concern draws from its own named stream, so an extra draw for latencies does not change the faults.
 * With seed 0, every latency is nominal and lists keep their order.
 */
import type { RandomSource } from '../../src/ports/ports.ts';

export class SeededRandom implements RandomSource {
  readonly #streams = new Map<string, RandomStream>();

  constructor(readonly seed: number) {}

  /** Returns the stream with this name, creating it on first use. */
  stream(name: string): RandomStream {
    let stream = this.#streams.get(name);
    if (stream === undefined) {
      stream = new RandomStream(`${this.seed}/${name}`, this.seed === 0);
      this.#streams.set(name, stream);
    }
    return stream;
  }

  hex(bytes: number): string {
    return this.stream('names').hex(bytes);
  }
}

export class RandomStream {
  #state: number;

  constructor(
    name: string,
    /** If true, `around` and `shuffled` return their input unchanged. */
    readonly quiet: boolean,
  ) {
    this.#state = fnv1a(name);
  }

  /** Returns a number in the range [0, 1). */
  next(): number {
    // This is mulberry32, which is small and good enough for generating test clusters.
    this.#state = (this.#state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(this.#state ^ (this.#state >>> 15), 1 | this.#state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296;
  }

  /** Returns an integer in the range [0, below). */
  int(below: number): number {
    return Math.floor(this.next() * below);
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  /**
   * Returns a random element.
   *
   * @throws If the list is empty.
   */
  pick<T>(from: readonly T[]): T {
    const picked = from[this.int(from.length)];
    if (picked === undefined) throw new Error('nothing to pick from');
    return picked;
  }

  /** Returns a duration that is usually close to `nominalMs`, occasionally several times as long, and never less than half of it. */
  around(nominalMs: number): number {
    if (this.quiet) return nominalMs;
    const bell = this.next() + this.next() + this.next() - 1.5;
    return nominalMs * Math.max(0.5, Math.exp(bell * 0.9));
  }

  /** Returns a shuffled copy of the list. */
  shuffled<T>(items: readonly T[]): T[] {
    const shuffled = [...items];
    if (this.quiet) return shuffled;
    for (let index = shuffled.length - 1; index > 0; index--) {
      const other = this.int(index + 1);
      const moved = shuffled[index] as T;
      shuffled[index] = shuffled[other] as T;
      shuffled[other] = moved;
    }
    return shuffled;
  }

  hex(bytes: number): string {
    let text = '';
    while (text.length < bytes * 2)
      text += Math.floor(this.next() * 0x100000000)
        .toString(16)
        .padStart(8, '0');
    return text.slice(0, bytes * 2);
  }

  /** Returns a string in the format of a version 4 UUID. */
  uuid(): string {
    const hex = this.hex(16);
    return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-a${hex.slice(17, 20)}-${hex.slice(20)}`;
  }
}

function fnv1a(text: string): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < text.length; index++) hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  return hash | 0;
}
