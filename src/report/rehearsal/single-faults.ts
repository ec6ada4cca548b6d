/**
 * Formats the results of rehearsing each possible fault on its own. The table shows where a fault occurs, how the run reacts, what is
 * lost and what to do next.
 */
import { pluralize } from '../../model/text/format.ts';
import type { InjectedFaultOutcome, FaultInjectionResults } from '../../model/run/rehearsal.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { wrapSentence, wrapWithIndent } from '../terminal/text-layout.ts';
import { formatTable } from '../terminal/table.ts';
import { createColourizer, type TextColourizer } from '../terminal/terminal.ts';
import { cmd, joinText, replaceInText, rich, type RichText } from '../../model/text/rich-text.ts';

/** One row combines the faults that occur at the same steps and have the same outcome. */
export interface FaultInjectionTableRow {
  readonly who: string;
  readonly faults: readonly string[];
  /** The steps at which the faults occur, in the order in which they run. */
  readonly steps: readonly string[];
  readonly run: string;
  readonly lost: string;
  readonly advice: RichText;
  /** The `--fail` arguments that reproduce each of these faults. */
  readonly failArguments: readonly string[];
}

/** `scenario` is the path of the rehearsed scenario file. It is missing if a copy of the real cluster was rehearsed. */
export interface RehearsalTextOptions extends TextOutputOptions {
  readonly scenario?: string;
}

/**
 * Formats the table of faults and its summary. The text ends with a newline.
 *
 * @param isFaithful False if the copy is known to differ from the cluster.
 */
export function formatFaultInjectionResults(
  { outcomes, sampled, unreached }: FaultInjectionResults,
  { width, colour, scenario }: RehearsalTextOptions,
  isFaithful = true,
): string {
  const colourize = createColourizer(colour);
  const rows = buildFaultRows(outcomes);
  return [
    ...formatTable(
      [{ title: 'WHAT GOES WRONG', maxWidth: 40 }, { title: 'AT', maxWidth: 24 }, { title: 'THE RUN', maxWidth: 40 }, { title: 'LOST' }],
      rows.map((row) => ({
        cells: [`${row.who} ${row.faults.join(', ')}`, row.steps.join(', '), row.run, row.lost],
        footnote: row.advice,
      })),
      width,
    ),
    '',
    ...wrapWithIndent(
      '',
      `${pluralize(outcomes.length, 'rehearsal')}, one fault each${sampled.length === 0 ? '' : '; similar faults were sampled'}.`,
      width,
    ),
    ...sampled.flatMap((text) => wrapWithIndent('  ', text, width)),
    ...(unreached.length === 0
      ? []
      : wrapWithIndent(
          '',
          colourize('yellow', `NOT REHEARSED: ${unreached.join(', ')}. A run without faults never reaches these steps.`),
          width,
        )),
    ...(rows[0] === undefined
      ? []
      : wrapSentence(
          '',
          rich`To see one of them in full: ${cmd`proxroll rehearse ${scenario === undefined ? '' : `--scenario ${scenario} `}--fail '${rows[0].failArguments[0] ?? ''}'`}`,
          width,
        )),
    '',
    ...formatLosses(outcomes, width, colourize, isFaithful),
    '',
  ].join('\n');
}

/** A copy that lacks a fact makes a correct run look wrong, so its result must not be held against the plan. */
export const inconclusiveVerdict =
  'That proves nothing about a real run, because the copy differs from the cluster. Please report the differences.';

function formatLosses(
  outcomes: readonly InjectedFaultOutcome[],
  width: number,
  colourize: TextColourizer,
  isFaithful: boolean,
): readonly string[] {
  const broken = outcomes.filter((outcome) => outcome.broken.length > 0);
  const stuck = outcomes.filter((outcome) => outcome.end.kind === 'stuck');
  const down = outcomes.filter((outcome) => outcome.guestsDown.length > 0);
  const interrupted =
    down.length === 0
      ? []
      : wrapWithIndent(
          '',
          `In ${down.length} of these cases a node loses power and its guests stop with it. This is caused by the power loss, not by proxroll.`,
          width,
        );
  if (broken.length + stuck.length === 0)
    return [...interrupted, colourize('green', 'proxroll itself causes no damage in any of these cases.')];
  if (!isFaithful) {
    const failed = [...new Set([...broken, ...stuck])];
    const verdict = `The run on the copy hangs or breaks a safety rule in ${failed.length} of the simulated failures. ${inconclusiveVerdict}`;
    return [
      ...interrupted,
      ...wrapWithIndent('', colourize('yellow', verdict), width),
      ...failed.flatMap(({ words, broken: texts }) => wrapWithIndent(`  '${words}': `, texts.join('; ') || 'hangs', width)),
    ];
  }
  return [
    ...interrupted,
    ...(broken.length === 0
      ? []
      : [
          colourize(
            'red',
            `SAFETY VIOLATION in ${broken.length} of the simulated failures. This is a bug in proxroll. Do not start a run, and please report it.`,
          ),
        ]),
    ...broken.flatMap(({ words, broken: texts }) => texts.flatMap((text) => wrapWithIndent(`  '${words}': `, text, width))),
    ...(stuck.length === 0
      ? []
      : [colourize('red', `The run hangs in ${stuck.length} of the simulated failures. This is a bug in proxroll; please report it.`)]),
    ...stuck.flatMap(({ words }) => wrapWithIndent('  ', `'${words}'`, width)),
  ];
}

/** Merges the same fault on different nodes or guests into one row. */
function buildFaultRows(outcomes: readonly InjectedFaultOutcome[]): readonly FaultInjectionTableRow[] {
  const bySteps = mergeRows(
    outcomes.map(toFaultRow),
    (row) => [row.who, ...row.faults, row.run, String(row.advice)],
    (first, other) => ({ ...first, steps: [...new Set([...first.steps, ...other.steps])] }),
  );
  return mergeRows(
    bySteps,
    (row) => [row.who, ...row.steps, row.run, String(row.advice)],
    (first, other) => ({ ...first, faults: [...first.faults, ...other.faults] }),
  );
}

/** Merges rows that have the same key, and keeps the order in which the keys first appear. */
function mergeRows(
  rows: readonly FaultInjectionTableRow[],
  getKey: (row: FaultInjectionTableRow) => readonly string[],
  join: (first: FaultInjectionTableRow, other: FaultInjectionTableRow) => FaultInjectionTableRow,
): readonly FaultInjectionTableRow[] {
  const byKey = new Map<string, FaultInjectionTableRow>();
  for (const row of rows) {
    const key = [...getKey(row), row.lost].join('\n');
    const before = byKey.get(key);
    byKey.set(key, before === undefined ? row : { ...join(before, row), failArguments: [...before.failArguments, ...row.failArguments] });
  }
  return [...byKey.values()];
}

function toFaultRow(outcome: InjectedFaultOutcome): FaultInjectionTableRow {
  const { who, fault, step, words, broken, guestsDown } = outcome;
  const [run, advice] = describeOutcome(outcome);
  return {
    who,
    faults: [fault],
    steps: [step],
    run,
    lost: broken.length > 0 ? 'SEE BELOW' : guestsDown.length > 0 ? 'guests stop' : 'nothing',
    advice,
    failArguments: [words],
  };
}

/** Returns how the run reacts to the fault, and what the administrator should do next. */
function describeOutcome(outcome: InjectedFaultOutcome): readonly [run: string, next: RichText] {
  const { end, step } = outcome;
  switch (end.kind) {
    case 'finished':
    case 'goes-on':
    case 'nothing-to-do':
      return ['continues', ''];
    case 'paused': {
      const at = end.step?.split('/').at(-1);
      const where = at === undefined ? 'before the next node' : at === step ? 'there' : `at ${at}`;
      return [`pauses ${where} [${end.code}]`, generalizeAdvice(end.advice, outcome)];
    }
    case 'blocked':
      return [
        'does not start',
        generalizeAdvice(
          joinText(
            end.findings.map((finding) => finding.advice),
            '; ',
          ),
          outcome,
        ),
      ];
    case 'away':
      return ['stops until it is back', 'power the node on; the run continues automatically once it has booted'];
    case 'abandoned':
    case 'busy':
      return [end.kind, cmd`proxroll status`];
    case 'stuck':
      return ['hangs (a bug)', 'report it'];
    case 'failed':
      return ['ends with an error', rich`fix the error, then run: ${cmd`proxroll resume`} (${end.why})`];
    default:
      return end satisfies never;
  }
}

/** Replaces the names of nodes and guests with placeholders, so that the same advice for different machines can be merged. */
function generalizeAdvice(advice: RichText, { node, injection }: InjectedFaultOutcome): RichText {
  const replaceName = (text: string, name: string, word: string): string =>
    text.replaceAll(new RegExp(`\\b${name.replaceAll(/[^\w-]/g, '\\$&')}\\b`, 'g'), word);
  return replaceInText(advice, (words) => {
    const text = words.replaceAll(/\b(vm|ct) \d+( \([^)]*\))?/g, 'the guest').replaceAll(/\bpolicy\.\d+/g, 'policy.VMID');
    return replaceName(replaceName(text, node, 'NODE'), injection, /^\d+$/.test(injection) ? 'VMID' : 'PEER');
  });
}
