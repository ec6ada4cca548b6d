/** Reads proxroll's log as its user does: which problems it reports, and which ways forward it offers for each. */

export interface PrintedProblem {
  readonly kind: 'pause' | 'blocker' | 'error';
  /** The pause code or the name of the check. */
  readonly code: string;
  /** The step at which the run has paused, if any. */
  readonly step: string;
  readonly headline: string;
  readonly evidence: string;
  readonly advice: string;
}

const detailsPattern = String.raw`(?:; seen: (?<evidence>.*?))?(?:; next: (?<advice>.*))?$`;
const linePatterns: readonly (readonly [PrintedProblem['kind'], RegExp])[] = [
  [
    'pause',
    new RegExp(
      String.raw`^(?:run paused|run waits|the run ends early)(?: at (?<step>.+?))? \[(?<code>[\w.-]+)\].*?: (?<headline>.*?)${detailsPattern}`,
      's',
    ),
  ],
  ['blocker', new RegExp(String.raw`^blocker: (?<headline>.*?) \[(?<code>[^\]]+)\]${detailsPattern}`, 's')],
  ['error', /^ended with an error: (?<headline>.*)$/s],
];

/** Returns `undefined` for a line that reports no problem. */
export function parseProblemLine(line: string): PrintedProblem | undefined {
  for (const [kind, pattern] of linePatterns) {
    const groups = pattern.exec(line)?.groups;
    if (groups === undefined) continue;
    const { code = '', step = '', headline = '', evidence = '', advice = '' } = groups;
    return { kind, code, step, headline, evidence, advice };
  }
  return undefined;
}

/** One way forward: its instructions, in their order. */
export type AdviceOption = readonly string[];

/** The options between which the reader chooses, best first. */
export type AdviceChoice = readonly AdviceOption[];

const alternativePattern = /^(?:or,? |otherwise |only if |to (?!see ))/;
/** The operator continues the run in any case, so this closing instruction belongs to no option. */
const plainRetryPattern = /^(?:then:? |continue with: |to try again: )?proxroll (?:resume|check|undrain \S+)(?: \([^)]*\))?$/;

/** Splits `a, then b, or c; d` into the choices `[[a, b], [c]]` and `[[d]]`. The reader has to make each of them. */
export function splitIntoChoices(advice: string): readonly AdviceChoice[] {
  const choices: string[][][] = [];
  for (const { separator, text } of splitIntoClauses(advice)) {
    if (plainRetryPattern.test(text)) continue;
    const instruction = text.replace(/^(?:either|or,?|otherwise|then:?) /, '');
    const choice = choices.at(-1);
    if (choice !== undefined && alternativePattern.test(text)) choice.push([instruction]);
    else if (choice !== undefined && separator === ',') choice.at(-1)?.push(instruction);
    else choices.push([[instruction]]);
  }
  return choices;
}

/** Punctuation within parentheses or double quotes separates nothing. */
function splitIntoClauses(advice: string): readonly { readonly separator: string; readonly text: string }[] {
  const clauses = [{ separator: ';', text: '' }];
  let depth = 0;
  for (const [token] of advice.matchAll(/"[^"]*"|; |, (?=or |then\b)|./gs)) {
    depth += token === '(' ? 1 : token === ')' ? -1 : 0;
    const last = clauses.at(-1);
    if (depth === 0 && (token === '; ' || token === ', ')) clauses.push({ separator: token.trim(), text: '' });
    else if (last !== undefined) last.text += token;
  }
  return clauses.filter(({ text }) => text !== '');
}

/** Lists the VMIDs of the guests that a text names, as in `vm 102 (db)` or `ct:200`. */
export function listNamedVmids(text: string): readonly number[] {
  return [...new Set([...text.matchAll(/\b(?:vm|ct)[ :](\d+)/g)].map(([, vmid]) => Number(vmid)))];
}
