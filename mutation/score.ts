/** Turns the results of the mutants into a score and a list of survivors. */

interface Position {
  /** From 1, as is the column. */
  readonly line: number;
  readonly column: number;
}

export interface Mutant {
  /** `Killed`, `Timeout`, `Survived`, `NoCoverage`, `Ignored` or `Wording`. */
  readonly status: string;
  readonly replacement?: string;
  /** The test file or scenario that failed. */
  readonly killedBy?: string;
  /** For an ignored mutant, the reason in its `Stryker disable` comment. */
  readonly statusReason?: string;
  readonly location: { readonly start: Position; readonly end: Position };
}

export interface Score {
  readonly killed: number;
  /** Those of the killed mutants that made the tests hang. */
  readonly timedOut: number;
  /** A mutant with an unknown result is a survivor. */
  readonly survivors: readonly Mutant[];
  readonly ignored: readonly Mutant[];
  /** The number of mutants that were not tested because they only empty the text of a message. */
  readonly wording: number;
  /** Rounded down, so that 100 means that no mutant has survived. */
  readonly percent: number;
}

/** Codes, keys, paths and arguments have no spaces, and separators have no letters. */
export function isWording(fixedText: string): boolean {
  return fixedText.includes(' ') && /[a-z]/i.test(fixedText);
}

export function scoreMutants(mutants: readonly Mutant[]): Score {
  const withStatus = (wanted: string) => mutants.filter(({ status }) => status === wanted);
  const timedOut = withStatus('Timeout').length;
  const killed = withStatus('Killed').length + timedOut;
  const survivors = mutants.filter(({ status }) => !['Killed', 'Timeout', 'Ignored', 'Wording'].includes(status));
  const percent = survivors.length === 0 ? 100 : Math.floor((1000 * killed) / (killed + survivors.length)) / 10;
  return {
    killed,
    timedOut,
    survivors,
    ignored: withStatus('Ignored'),
    wording: withStatus('Wording').length,
    percent,
  };
}

export function formatScore({ killed, timedOut, survivors, ignored, wording, percent }: Score): string {
  return [
    `${percent.toFixed(1).padStart(5)} %  ${killed} of ${killed + survivors.length} killed`,
    ...(timedOut === 0 ? [] : [`${timedOut} by timeout`]),
    ...(ignored.length === 0 ? [] : [`${ignored.length} ignored`]),
    ...(wording === 0 ? [] : [`${wording} excluded as wording`]),
  ].join(', ');
}

/** `src/a.ts:3:7  count > 0  ->  true` */
export function formatMutant(path: string, text: string, { location: { start, end }, replacement = '' }: Mutant): string {
  const lines = text.split('\n').slice(start.line - 1, end.line);
  const original = lines.map((line, at) => (at === lines.length - 1 ? line.slice(0, end.column - 1) : line)).join('\n');
  return `${path}:${start.line}:${start.column}  ${abbreviate(original.slice(start.column - 1))}  ->  ${abbreviate(replacement)}`;
}

function abbreviate(code: string): string {
  const line = code.replaceAll(/\s+/g, ' ');
  return line.length > 80 ? `${line.slice(0, 77)}...` : line;
}
