/** Words the problems that have begun, are still open, or have ended. */
import { isDeepStrictEqual } from 'node:util';
import type { Paragraph, ParagraphLevel, Statement } from '../../model/notifications/paragraph.ts';
import { problemKinds, type ProblemKind } from '../../model/records/machine-record.ts';
import { omitRepeatedProblems, type MachineProblem } from '../../model/records/open-problems.ts';
import { formatDays } from '../../model/text/format.ts';
import { describeProblem } from '../../report/status/problem-text.ts';
import type { Alert } from '../news-and-reminders.ts';
import { capitalize, toInstructions } from '../../model/text/sentences.ts';
import { buildParagraph, describeMachines, groupBy } from './sentences.ts';

/** A mail explains this many different cases of a group, and only names the other machines. */
const maxMembers = 8;

export interface MachineStatement extends Omit<Statement, 'headline'> {
  readonly machine: string;
  readonly level: ParagraphLevel;
  /** What is said of one such machine, and of several. */
  readonly predicates: readonly [singular: string, plural: string];
}

/** Machines in the same condition share a paragraph, so that thirty failures make no longer a push than three. */
export function groupStatements(statements: readonly MachineStatement[]): readonly Paragraph[] {
  const merge = (group: readonly [MachineStatement, ...MachineStatement[]]): readonly Paragraph[] => {
    const [{ level, predicates, details, advice }] = group;
    const machines = group.map(({ machine }) => machine);
    const shared = {
      details: group.every((other) => isDeepStrictEqual(other.details, details)) ? details : [],
      advice: group.every((other) => isDeepStrictEqual(other.advice, advice)) ? advice : [],
    };
    return describeMachines(level, machines, ...predicates).map((paragraph) => ({ ...paragraph, ...shared, machines }));
  };
  return groupBy(statements, ({ level, predicates }) => `${level}/${predicates[0]}`).flatMap((group) => {
    const cases = groupBy(group, ({ details, advice }) => JSON.stringify([details, advice])).flatMap(merge);
    if (cases.length < 3) return cases;
    const members = cases.slice(0, maxMembers).map(({ headline, details, advice }) => ({ headline, details, advice }));
    return merge(group).map((paragraph) => ({ ...paragraph, details: [], advice: [], members }));
  });
}

const pluralForms = new Map(
  Object.entries({ is: 'are', was: 'were', has: 'have', lacks: 'lack', needs: 'need', works: 'work', its: 'their' }),
);

function toPlural(predicate: string): string {
  return predicate.replaceAll(/\w+/g, (word) => pluralForms.get(word) ?? word);
}

export function stateProblems(problems: readonly MachineProblem[], nowMs: number): readonly MachineStatement[] {
  return omitRepeatedProblems(problems)
    .map((problem) => ({ ...describeProblem(problem, nowMs), machine: problem.machine, code: problem.facts?.code }))
    .sort((a, b) => Number(b.urgency === 'down') - Number(a.urgency === 'down'))
    .map(({ machine, code, urgency, condition, details, advice }) => ({
      machine,
      // A guest that has ignored its shutdown runs as it did before.
      level: urgency === 'none' || (urgency === 'waits' && code === 'reboot.refused') ? 'important' : 'urgent',
      predicates: [condition, toPlural(condition)],
      details,
      advice: toInstructions(advice),
    }));
}

export function describeOpenAlerts(alerts: readonly Alert[], nowMs: number): readonly Paragraph[] {
  const problems = alerts.flatMap(({ problem }) => problem ?? []);
  return [
    ...groupStatements(stateProblems(problems, nowMs)),
    ...alerts
      .filter(({ problem }) => problem === undefined)
      .flatMap(({ plain, subject, detail }) => plain ?? buildParagraph('important', `${capitalize(subject)} is held up`, [detail])),
  ];
}

/** The subject says how old its problem is, so that a reminder does not read like a new failure. */
export function describeReminders(alerts: readonly Alert[], nowMs: number): readonly Paragraph[] {
  return describeOpenAlerts(alerts, nowMs).map((paragraph) => {
    const own = alerts.filter(({ subject, plain }) => paragraph.machines?.includes(subject) ?? plain?.[0] === paragraph);
    if (own.length === 0) return paragraph;
    const age = formatDays(nowMs - Math.min(...own.map(({ sinceMs }) => sinceMs)) + 3_600_000);
    return { ...paragraph, headline: `${paragraph.headline} (reminder after ${age})` };
  });
}

/** A problem also ends if its machine is deleted, or accepted as it is, so these do not claim that it works. */
const endings: Readonly<Partial<Record<ProblemKind, MachineStatement['predicates']>>> = {
  damage: ['no longer needs repair', 'no longer need repair'],
  worse: ['no longer has trouble with its kernel', 'no longer have trouble with their kernel'],
  failure: ['no longer has an unsuccessful update', 'no longer have an unsuccessful update'],
  doubt: ['no longer needs checking', 'no longer need checking'],
  unpatched: ['is no longer kept from being patched', 'are no longer kept from being patched'],
  'possibly-worse': ['no longer needs checking', 'no longer need checking'],
  repository: ['no longer has a broken package repository', 'no longer have a broken package repository'],
  copy: ['no longer has a leftover snapshot or backup', 'no longer have a leftover snapshot or backup'],
};

/** The end of one problem must not read like an all-clear for a machine that has another. */
export function describeEndedAlerts(ended: readonly Alert[]): readonly Paragraph[] {
  return groupStatements(
    groupBy(ended, ({ subject }) => subject).map(([{ source, subject, key, remaining }]): MachineStatement => {
      if (source !== 'machine')
        return { machine: capitalize(subject), level: 'success', predicates: ['is no longer held up', 'are no longer held up'] };
      const kind = problemKinds.find((other) => key.endsWith(`/${other}`));
      const [one, many] = (kind && endings[kind]) ?? ['no longer has an overdue security fix', 'no longer have an overdue security fix'];
      if (remaining === undefined) return { machine: subject, level: 'success', predicates: [one, many] };
      return {
        machine: subject,
        level: 'success',
        predicates: [`${one}, but has another problem`, `${many}, but have another problem`],
        advice: [{ text: 'To see it, run', command: 'proxroll status' }],
      };
    }),
  );
}

export function describeResolution(ended: readonly Alert[]): readonly Paragraph[] {
  const isSettled = ended.every(({ remaining }) => remaining === undefined);
  return [...describeEndedAlerts(ended), ...(isSettled ? [buildParagraph('minor', 'You need to do nothing more about this')] : [])];
}

export function describeUnwatchedAlerts(alerts: readonly Alert[]): readonly Paragraph[] {
  const machines = alerts.map(({ subject }) => subject);
  return [
    ...describeMachines('important', machines, 'is no longer watched', 'are no longer watched'),
    buildParagraph('important', 'The problem has not been solved, but a machine that is excluded from patching gets no reminders'),
  ];
}
