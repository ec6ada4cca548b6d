/** Finds the commands in the advice of releases up to 0.8.0, which did not mark them. Nothing is executed or decided from the result. */
import { auxiliaryVerbs, optionsWithName, requiredArguments, sentenceWords, subjectVerbs } from './command-syntax.ts';

export interface CommandSpan {
  readonly start: number;
  readonly end: number;
  /** True if the text talks about the command, as in "pvecm status lists the members", and does not ask the reader to run it. */
  readonly isMention: boolean;
}

const quotedText = String.raw`'[^']*'|\\.`;
/** Punctuation at the end of a word belongs to the sentence. */
const wordCharacter = String.raw`[^\s'"\`\\;(),.:]|[,.:](?=[^\s"\`;)])`;
const word = String.raw`(?:${quotedText}|(?<=[ =])"[^"]*"|${wordCharacter})+`;
const wordEnd = `(?!${wordCharacter}|')`;
const operand = `(?!(?:${[...sentenceWords, ...auxiliaryVerbs].join('|')})${wordEnd})${word}`;

const nextWordPattern = new RegExp(` (${word})${wordEnd}`, 'y');
/** A command from the configuration can be any program. It is a hook with its variables, or it follows the words "by running:". */
const configuredCommandStart = `PROXROLL_HOOK=|(?<=by running: )(?=[^ ;)])`;
const programPattern = new RegExp(
  `(?<=^|[ ("\`])(?:${configuredCommandStart}|(${Object.keys(requiredArguments).join('|')})${wordEnd})`,
  'g',
);
const argumentPatterns: ReadonlyMap<string, RegExp> = new Map(
  Object.entries(requiredArguments).map(([program, syntax]) => [
    program,
    new RegExp(syntax === '' ? '' : ` (?:${syntax.replaceAll('_', `(?:${operand})`)})${wordEnd}`, 'y'),
  ]),
);
/** The arguments of a configured command can be any words, but `posixQuote` has quoted whatever is special to a shell. */
const configuredArgumentsPattern = new RegExp(String.raw`(?:${quotedText}|[^'\\;)])+`, 'y');

function matchAt(pattern: RegExp, text: string, index: number): RegExpExecArray | null {
  pattern.lastIndex = index;
  return pattern.exec(text);
}

export function findCommandSpans(text: string): readonly CommandSpan[] {
  const spans: CommandSpan[] = [];
  let match = matchAt(programPattern, text, 0);
  while (match !== null) {
    const [name, program] = match;
    const afterName = match.index + name.length;
    const required = matchAt(argumentPatterns.get(program ?? '') ?? configuredArgumentsPattern, text, afterName);
    if (required !== null) {
      const end = afterName + required[0].length;
      spans.push(program === undefined ? { start: match.index, end, isMention: false } : readOptionalArguments(text, match.index, end));
    }
    match = matchAt(programPattern, text, Math.max(match.index + 1, spans.at(-1)?.end ?? 0));
  }
  return spans;
}

function readOptionalArguments(text: string, start: number, from: number): CommandSpan {
  let end = from;
  let previous = '';
  for (let match = matchAt(nextWordPattern, text, end); match !== null; match = matchAt(nextWordPattern, text, end)) {
    const [whole, next = ''] = match;
    if ((subjectVerbs.has(next) || sentenceWords.has(next)) && !optionsWithName.has(previous)) break;
    end += whole.length;
    previous = next;
  }
  const following = matchAt(nextWordPattern, text, /["`]/.test(text.charAt(end)) ? end + 1 : end)?.[1] ?? '';
  // In "add --now to proxroll run", the command is incomplete without the option.
  return { start, end, isMention: subjectVerbs.has(following) || text.endsWith(' to ', start) };
}
