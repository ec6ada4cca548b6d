/** Where text for people goes, and its colours. `main.ts` makes one of stdout and one of stderr; tests and the demo's recorder make their own. */
import { stripControlCharacters } from '../../model/text/untrusted-text.ts';

export interface Terminal {
  write(text: string): void;
  /** A screen that can be redrawn; false for a pipe, a file and the system's journal. */
  readonly isTerminal: boolean;
  /** It can show another screen for a while and then this one again. */
  readonly hasAlternateScreen?: boolean;
  /** Whether colour is wanted: a terminal without NO_COLOR. */
  readonly colour: boolean;
  /** 80 where it is unknown. May change; see `onResize`. */
  columns(): number;
  /** 24 where it is unknown. */
  rows(): number;
  /** @returns takes the listener away again */
  onResize(listener: () => void): () => void;
}

/** Words carry the meaning; colour only helps the eye. */
export type TerminalColour = 'red' | 'yellow' | 'green' | 'cyan' | 'bold' | 'dim';

const ansiCodes: Readonly<Record<TerminalColour, readonly [on: number, off: number]>> = {
  red: [31, 39],
  yellow: [33, 39],
  green: [32, 39],
  cyan: [36, 39],
  bold: [1, 22],
  dim: [2, 22],
};

export type Colourize = (hue: TerminalColour, text: string) => string;

export function createColourizer(colour: boolean): Colourize {
  return (hue, text) => (colour ? `\u001b[${ansiCodes[hue][0]}m${text}\u001b[${ansiCodes[hue][1]}m` : text);
}

const allowedSequences = new RegExp(`(\\n|\\t|\\u001b\\[(?:${Object.values(ansiCodes).flat().join('|')})m)`);

/** The last door before a terminal: it obeys our colours and line breaks, whatever else a text has brought along. */
export function sanitizeForTerminal(text: string): string {
  return text
    .split(allowedSequences)
    .map((part, index) => (index % 2 === 1 ? part : stripControlCharacters(part)))
    .join('');
}
