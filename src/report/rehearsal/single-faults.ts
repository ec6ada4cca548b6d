/** What every single fault would come to, as a table: where it strikes, what the run does, what is lost, what a person does next. */
import { pluralize } from '../../model/text/format.ts';
import type { FaultOutcome, SingleFaultResults } from '../../model/run/rehearsal.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';
import { formatTable } from '../terminal/table.ts';
import { createColourizer, type Colourize } from '../terminal/terminal.ts';

/** One entry of the table: faults that strike alike and come to the same. */
export interface FaultTableRow {
  readonly who: string;
  readonly faults: readonly string[];
  /** Steps at which they strike, in the order of a turn. */
  readonly steps: readonly string[];
  readonly run: string;
  readonly lost: string;
  readonly next: string;
  /** As `--fail` takes them, to see one by itself. */
  readonly words: readonly string[];
}

/** @property scenario the file that is rehearsed, missing for the twin of a cluster */
export interface RehearsalTextOptions extends TextOutputOptions {
  readonly scenario?: string;
}

/** @returns the whole answer, ending in a line break */
export function formatSingleFaultResults(
  { outcomes, sampled, unreached }: SingleFaultResults,
  { width, colour, scenario }: RehearsalTextOptions,
): string {
  const paint = createColourizer(colour);
  const rows = buildFaultRows(outcomes);
  return [
    ...formatTable(
      [{ title: 'WHAT GOES WRONG', maxWidth: 40 }, { title: 'AT', maxWidth: 24 }, { title: 'THE RUN', maxWidth: 40 }, { title: 'LOST' }],
      rows.map((row) => ({ cells: [`${row.who} ${row.faults.join(', ')}`, row.steps.join(', '), row.run, row.lost], below: row.next })),
      width,
    ),
    '',
    ...wrapWithIndent(
      '',
      `${pluralize(outcomes.length, 'rehearsal')}, one fault each${sampled.length === 0 ? '' : ', of which some stand for others'}.`,
      width,
    ),
    ...sampled.flatMap((text) => wrapWithIndent('  ', text, width)),
    ...(unreached.length === 0
      ? []
      : wrapWithIndent(
          '',
          paint('yellow', `NOT REHEARSED: ${unreached.join(', ')}. Without any fault the run does not come to them.`),
          width,
        )),
    ...(rows[0] === undefined
      ? []
      : wrapWithIndent(
          '',
          `One of them from beginning to end: proxroll rehearse ${scenario === undefined ? '' : `--scenario ${scenario} `}--fail '${rows[0].words[0] ?? ''}'`,
          width,
        )),
    '',
    ...formatLosses(outcomes, width, paint),
    '',
  ].join('\n');
}

function formatLosses(outcomes: readonly FaultOutcome[], width: number, paint: Colourize): readonly string[] {
  const broken = outcomes.filter((outcome) => outcome.broken.length > 0);
  const stuck = outcomes.filter((outcome) => outcome.end.kind === 'stuck');
  const down = outcomes.filter((outcome) => outcome.guestsDown.length > 0);
  const interrupted =
    down.length === 0
      ? []
      : wrapWithIndent(
          '',
          `In ${down.length} of them a node loses power with guests on it, and they stop with it: that is the fault's own doing.`,
          width,
        );
  if (broken.length + stuck.length === 0) return [...interrupted, paint('green', 'proxroll itself loses nothing in any of them.')];
  return [
    ...interrupted,
    ...(broken.length === 0
      ? []
      : [paint('red', `SOMETHING IS LOST in ${broken.length} of them. That is a defect of proxroll: do not start a run, report it.`)]),
    ...broken.flatMap(({ words, broken: texts }) => texts.flatMap((text) => wrapWithIndent(`  '${words}': `, text, width))),
    ...(stuck.length === 0 ? [] : [paint('red', `The run hangs in ${stuck.length} of them. That is a defect of proxroll: report it.`)]),
    ...stuck.flatMap(({ words }) => wrapWithIndent('  ', `'${words}'`, width)),
  ];
}

/** Names of nodes and guests do not count: the same fault of another is the same fault. */
function buildFaultRows(outcomes: readonly FaultOutcome[]): readonly FaultTableRow[] {
  const bySteps = mergeRows(
    outcomes.map(toFaultRow),
    (row) => [row.who, ...row.faults, row.run, row.next],
    (one, other) => ({ ...one, steps: [...new Set([...one.steps, ...other.steps])] }),
  );
  return mergeRows(
    bySteps,
    (row) => [row.who, ...row.steps, row.run, row.next],
    (one, other) => ({ ...one, faults: [...one.faults, ...other.faults] }),
  );
}

/** In the order of the first of each. */
function mergeRows(
  rows: readonly FaultTableRow[],
  alike: (row: FaultTableRow) => readonly string[],
  join: (one: FaultTableRow, other: FaultTableRow) => FaultTableRow,
): readonly FaultTableRow[] {
  const byKey = new Map<string, FaultTableRow>();
  for (const row of rows) {
    const key = [...alike(row), row.lost].join('\n');
    const before = byKey.get(key);
    byKey.set(key, before === undefined ? row : { ...join(before, row), words: [...before.words, ...row.words] });
  }
  return [...byKey.values()];
}

function toFaultRow(outcome: FaultOutcome): FaultTableRow {
  const { who, fault, step, words, broken, guestsDown } = outcome;
  const [run, next] = describeOutcome(outcome);
  return {
    who,
    faults: [fault],
    steps: [step],
    run,
    lost: broken.length > 0 ? 'SEE BELOW' : guestsDown.length > 0 ? 'guests stop' : 'nothing',
    next,
    words: [words],
  };
}

/** What the run does, and what a person does next. */
function describeOutcome(outcome: FaultOutcome): readonly [run: string, next: string] {
  const { end, step } = outcome;
  switch (end.kind) {
    case 'finished':
    case 'goes-on':
    case 'nothing-to-do':
      return ['goes on', ''];
    case 'paused': {
      const at = end.step?.split('/').at(-1);
      const where = at === undefined ? 'before the next node' : at === step ? 'there' : `at ${at}`;
      return [`pauses ${where} [${end.code}]`, generalizeAdvice(end.next, outcome)];
    }
    case 'blocked':
      return ['does not begin', generalizeAdvice(end.findings.map((finding) => finding.next).join('; '), outcome)];
    case 'away':
      return ['stops until it is back', 'switch that node on; the run goes on by itself after its boot'];
    case 'abandoned':
    case 'busy':
      return [end.kind, 'proxroll status'];
    case 'stuck':
      return ['hangs, a defect', 'report it'];
    case 'failed':
      return ['ends with an error', `fix what it names, then: proxroll resume (${end.why})`];
    default:
      return end satisfies never;
  }
}

/** The same advice for another node or guest is the same advice. */
function generalizeAdvice(next: string, { node, struck }: FaultOutcome): string {
  const named = (text: string, name: string, word: string): string =>
    text.replaceAll(new RegExp(`\\b${name.replaceAll(/[^\w-]/g, '\\$&')}\\b`, 'g'), word);
  const text = next.replaceAll(/\b(vm|ct) \d+( \([^)]*\))?/g, 'the guest').replaceAll(/\bby_vmid\.\d+/g, 'by_vmid.VMID');
  return named(named(text, node, 'NODE'), struck, /^\d+$/.test(struck) ? 'VMID' : 'PEER');
}
