/** Words the problems that have begun, are still open, or have ended. */
import { isDeepStrictEqual } from 'node:util';
import type { Paragraph, ParagraphLevel, Statement } from '../../model/notifications/paragraph.ts';
import { problemKinds, type ProblemKind } from '../../model/records/machine-record.ts';
import { omitRepeatedProblems, worksAfterRollback, type MachineProblem } from '../../model/records/open-problems.ts';
import { formatDays, formatShortList } from '../../model/text/format.ts';
import { describeProblem, type Predicates } from '../../report/status/problem-text.ts';
import { type Alert, getAlertMachine } from '../news-and-reminders.ts';
import { capitalize, toInstructions, toSentence } from '../../model/text/sentences.ts';
import { buildParagraph, describeMachines, groupBy } from './sentences.ts';
import { describeLeftSnapshot, leftSnapshotAdvice, type LeftSnapshot } from '../../model/copies/copy-text.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { type MachineRef, getShortName } from '../../model/guests/guest-identities.ts';

/** A mail explains this many different cases of a group, and only names the other machines. */
const maxMembers = 8;
/** The owner needs no reminder of a problem that is younger than this. */
const recentMs = 3 * 86_400_000;
const outdatedNote = { text: 'That is from an earlier check, so ignore it if you have fixed the cause since.' } as const;
const statusAdvice = [{ text: 'To see what to do, run', command: 'proxroll status' }] as const;

export interface MachineStatement extends Pick<Paragraph, 'level' | 'advice' | 'namesOpenProblem'> {
  readonly machine: MachineRef;
  readonly predicates: Predicates;
  /** The causes and consequences, in lower case. */
  readonly clauses?: readonly string[];
}

export function buildStatement(
  machine: MachineRef,
  level: ParagraphLevel,
  predicates: Predicates,
  clauses: readonly string[],
  advice: RichText = '',
): MachineStatement {
  return { machine, level, predicates, clauses: clauses.filter((clause) => clause !== ''), advice: toInstructions(toAdviceSteps(advice)) };
}

/** Machines in the same condition share a paragraph, so that thirty failures make no longer a push than three. */
export function groupStatements(statements: readonly MachineStatement[]): readonly Paragraph[] {
  const merge = (group: readonly [MachineStatement, ...MachineStatement[]]): readonly Paragraph[] => {
    const [{ machine, level, predicates, clauses, advice, namesOpenProblem }] = group;
    const refs = group.map(({ machine }) => machine);
    const machines = refs.map(({ machine }) => machine);
    const isShared = new Set(machines).size > 1;
    const hasSameCauses = group.every((other) => isDeepStrictEqual(describeCauses(other.clauses), describeCauses(clauses)));
    const details = hasSameCauses ? describeCauses(clauses, isShared) : [];
    const steps = group.every((other) => isDeepStrictEqual(other.advice, advice)) ? advice : [];
    const body = {
      details,
      advice: isShared ? steps : nameMachine(machine, steps),
      machines,
      names: refs.map(getShortName),
      ...omitUndefined({ namesOpenProblem }),
    };
    return describeMachines(level, refs, ...predicates).map((paragraph) => ({ ...paragraph, ...body }));
  };
  return groupBy(statements, ({ level, predicates }) => `${level}/${predicates[0]}`).flatMap((group) => {
    const cases = groupBy(group, ({ clauses, advice }) => JSON.stringify([describeCauses(clauses), advice])).flatMap(merge);
    if (cases.length < 3) return cases;
    const members = cases
      .slice(0, maxMembers)
      .map(({ headline, fullHeadline = headline, details, advice }) => ({ headline: fullHeadline, details, advice }));
    const names = cases.length > maxMembers ? {} : { fullHeadline: undefined };
    return merge(group).map((paragraph) => ({ ...paragraph, ...names, details: [], advice: [], members }));
  });
}

/** The subject also names the sender, which a reader may take for "the machine". */
function nameMachine(title: MachineRef, advice: Statement['advice']): Statement['advice'] {
  return advice?.map((step) => ({ ...step, text: step.text.replace(/(?<=\bon )the machine\b/i, () => getShortName(title)) }));
}

/** A cause is worded for one machine, so after several names its "it" needs something to refer to. */
function describeCauses(clauses: readonly string[] = [], isShared = false): readonly string[] {
  return clauses.map((clause, index) => toSentence(isShared && index === 0 ? `in each case, ${clause}` : clause));
}

/** What is down comes first, and then a rollback, because it has discarded data. */
export function stateProblems(problems: readonly MachineProblem[], nowMs: number): readonly MachineStatement[] {
  return omitRepeatedProblems(problems)
    .map((problem) => ({
      ...describeProblem(problem, nowMs),
      machine: problem,
      code: problem.facts?.code,
      isRolledBack: worksAfterRollback(problem),
    }))
    .sort((a, b) => Number(b.urgency === 'down') - Number(a.urgency === 'down') || Number(b.isRolledBack) - Number(a.isRolledBack))
    .map(({ machine, code, urgency, predicates, clauses, advice }) => ({
      machine,
      // A guest that has ignored its shutdown runs as it did before.
      level: urgency === 'none' || (urgency === 'waits' && code === 'reboot.refused') ? 'important' : 'urgent',
      predicates,
      clauses,
      advice: toInstructions(advice),
    }));
}

/** These have had their own message, so none rings the phone again. What is down still comes before any success. */
export function describeEarlierProblems(problems: readonly MachineProblem[], nowMs: number): readonly Paragraph[] {
  const skips = problems.filter(({ kind }) => kind === 'unpatched');
  const rollbacks = problems.filter(worksAfterRollback);
  const others = problems.filter((problem) => !skips.includes(problem) && !rollbacks.includes(problem));
  const open = [
    ...stateProblems(others, nowMs),
    ...stateProblems(skips, nowMs).map((skip) =>
      waitsForNextRun(skip) ? skip : { ...skip, advice: [...(skip.advice ?? []), outdatedNote] },
    ),
  ];
  return [
    ...groupStatements(open).map((one) => markAsEarlier('Still open from before:', one.level === 'urgent' ? 'important' : 'known', one)),
    ...groupStatements(stateProblems(rollbacks, nowMs)).map((one) => markAsEarlier('As reported before,', 'minor', one)),
  ];
}

/** Catching up is advised only once nothing is in the way. */
function waitsForNextRun({ advice = [] }: MachineStatement): boolean {
  return advice.some(({ command = '' }) => /^proxroll run\b.* --now$/.test(command));
}

function markAsEarlier(prefix: string, level: ParagraphLevel, { headline, fullHeadline, ...rest }: Paragraph): Paragraph {
  return {
    ...rest,
    level,
    isEarlier: true,
    headline: `${prefix} ${headline}`,
    ...(fullHeadline === undefined ? {} : { fullHeadline: `${prefix} ${fullHeadline}` }),
  };
}

/** An earlier problem has had its own message, so one line names the machines. That keeps good news from reading as an all-clear. */
export function nameEarlierProblems(open: readonly Paragraph[]): readonly Paragraph[] {
  if (open.length === 0) return [];
  const named = new Map(open.flatMap(({ machines = [], names }) => machines.map((title, at) => [title, names?.[at] ?? title] as const)));
  const [machines, names] = [[...named.keys()], [...named.values()]];
  const headline = `An earlier problem is still open on ${formatShortList(names)}`;
  return [{ ...buildParagraph('known', headline, [], cmd`proxroll status`), machines, names, isEarlier: true }];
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

/** A recent problem was just reported, so it gets one line. A consequence of another problem was not, and comes last in full. */
export function describeReminders(alerts: readonly Alert[], nowMs: number): readonly Paragraph[] {
  const problems = omitRepeatedProblems(alerts.flatMap(({ problem }) => problem ?? []));
  const distinct = alerts.filter(({ problem }) => problem === undefined || problems.includes(problem));
  const due = distinct.filter(({ sinceMs }) => nowMs - sinceMs >= recentMs);
  const recent = distinct.filter((alert) => !due.includes(alert));
  const reported = due.length === 0 ? [] : recent.filter(({ problem, isConsequence }) => problem !== undefined && isConsequence !== true);
  const others = recent.filter((alert) => !reported.includes(alert));
  // What is down still comes first, but does not ring again.
  const named = describeOpenAlerts(reported, nowMs).map((one) =>
    markAsEarlier('Still open from before:', one.level === 'urgent' ? 'important' : 'known', {
      ...one,
      details: [],
      advice: statusAdvice,
      members: [],
    }),
  );
  const down = named.filter(({ level }) => level === 'important');
  return [...down, ...describeWithAge(due, nowMs), ...named.filter((one) => !down.includes(one)), ...describeOpenAlerts(others, nowMs)];
}

/** The subject says how old its problem is, so that a reminder does not read like a new failure. */
function describeWithAge(alerts: readonly Alert[], nowMs: number): readonly Paragraph[] {
  return describeOpenAlerts(alerts, nowMs).map((paragraph) => {
    const own = alerts.filter(({ subject, plain }) => paragraph.machines?.includes(subject) ?? plain?.[0] === paragraph);
    if (own.length === 0) return paragraph;
    const age = formatDays(nowMs - Math.min(...own.map(({ sinceMs }) => sinceMs)) + 3_600_000);
    return { ...paragraph, headline: `${paragraph.headline} (reminder after ${age})` };
  });
}

/** A problem also ends if its machine is deleted, or accepted as it is, so these do not claim that it works. */
const endings: Readonly<Partial<Record<ProblemKind, Predicates>>> = {
  damage: ['no longer needs repair', 'no longer need repair'],
  worse: ['no longer has trouble with its kernel', 'no longer have trouble with their kernel'],
  failure: ['no longer needs attention for its failed update', 'no longer need attention for their failed updates'],
  doubt: ['no longer needs checking', 'no longer need checking'],
  unpatched: ['is no longer being skipped', 'are no longer being skipped'],
  'possibly-worse': ['no longer needs checking', 'no longer need checking'],
  repository: ['no longer has a broken package repository', 'no longer have a broken package repository'],
  copy: ['no longer has a leftover snapshot or backup', 'no longer have a leftover snapshot or backup'],
  receiver: ['is no longer failing', 'are no longer failing'],
};

const takenBackEnding: Predicates = ['no longer needs attention after its rollback', 'no longer need attention after their rollbacks'];

export function describeEndedAlerts(ended: readonly Alert[]): readonly Paragraph[] {
  const snapshots = listLeftSnapshots(ended).map((left) =>
    buildParagraph('minor', describeLeftSnapshot(left), [], rich`${leftSnapshotAdvice}: ${left.removal}`),
  );
  return [...describeEnds(ended), ...snapshots];
}

export function listLeftSnapshots(ended: readonly Alert[]): readonly LeftSnapshot[] {
  return [...new Set(ended.flatMap(({ leftSnapshot }) => leftSnapshot ?? []))];
}

/** The end of one problem must not read like an all-clear for a machine that has another. */
function describeEnds(ended: readonly Alert[]): readonly Paragraph[] {
  const firstSchedule = ended.find(({ source }) => source !== 'machine')?.subject;
  return groupStatements(
    groupBy(ended, ({ subject }) => subject).map(([alert]): MachineStatement => {
      const { source, subject, key, remaining, remainingProblem, whyLeftOut, isTakenBack } = alert;
      if (source !== 'machine')
        return {
          machine: { machine: subject === firstSchedule ? capitalize(subject) : subject },
          level: 'success',
          predicates: ['is no longer blocked', 'are no longer blocked'],
        };
      const kind = problemKinds.find((other) => key.endsWith(`/${other}`));
      const leftOut = [`is now skipped, because ${whyLeftOut}`, `are now skipped, because ${whyLeftOut}`] as const;
      const usual = isTakenBack === true ? takenBackEnding : kind && endings[kind];
      const ending = kind === 'unpatched' && whyLeftOut !== undefined ? leftOut : usual;
      const [one, many] = ending ?? ['no longer has an overdue security fix', 'no longer have an overdue security fix'];
      if (remaining === undefined) return { machine: getAlertMachine(alert), level: 'success', predicates: [one, many] };
      const [stillOne, stillMany] =
        remainingProblem === undefined
          ? [`still has a problem (${remaining})`, `still have a problem (${remaining})`]
          : describeProblem(remainingProblem, remainingProblem.sinceMs).predicates;
      return {
        machine: getAlertMachine(alert),
        level: 'success',
        predicates: [`${one}, but ${stillOne}`, `${many}, but ${stillMany}`],
        namesOpenProblem: true,
        advice: remainingProblem === undefined ? statusAdvice : [],
      };
    }),
  );
}

export function describeResolution(ended: readonly Alert[], nowMs: number): readonly Paragraph[] {
  const isSettled = ended.every(({ remaining, leftSnapshot }) => remaining === undefined && leftSnapshot === undefined);
  const remaining = describeEarlierProblems(
    ended.flatMap(({ remainingProblem }) => remainingProblem ?? []),
    nowMs,
  );
  return [
    ...describeEndedAlerts(ended),
    ...nameEarlierProblems(remaining),
    ...(isSettled ? [buildParagraph('minor', 'You need to do nothing more about this')] : []),
  ];
}

export function describeUnwatchedAlerts(alerts: readonly Alert[]): readonly Paragraph[] {
  const machines = alerts.map(getAlertMachine);
  return [
    ...describeMachines('important', machines, 'is no longer watched', 'are no longer watched'),
    buildParagraph('important', 'The problem has not been solved, but a machine that is excluded from patching gets no reminders'),
  ];
}
