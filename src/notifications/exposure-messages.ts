/** Builds the notifications about missing security fixes, and about guests that nothing patches. */
import { describeStuckApplications, type StuckApplication } from './application-news.ts';
import type { ExposureCause, ExposureVerdict } from '../model/inventory/exposure-verdict.ts';
import { type InventoryRow, getRowMachine } from '../model/inventory/inventory.ts';
import type { NotificationMessage } from '../model/notifications/message.ts';
import type { Paragraph } from '../model/notifications/paragraph.ts';
import { formatAdviceLine, type AdviceStep } from '../model/text/advice-steps.ts';
import { formatDays, formatList } from '../model/text/format.ts';
import { joinText } from '../model/text/rich-text.ts';
import { capitalizeSentence } from '../report/terminal/text-layout.ts';
import { addDismissAdvice } from './dismiss-advice.ts';
import type { ExposureGroup, ExposureNews } from './exposure-news.ts';
import { addNotificationFact } from './message-facts.ts';
import { groupBy } from './plain/sentences.ts';
import { type MachineRef, getShortName } from '../model/guests/guest-identities.ts';

type Origin = Pick<NotificationMessage, 'cluster' | 'host' | 'atMs'>;

export interface ExposureReport extends Pick<ExposureNews, 'groups' | 'ended'> {
  readonly newGuests: readonly InventoryRow[];
  readonly droppedGuests?: readonly InventoryRow[];
  readonly stuckApplications?: readonly StuckApplication[];
}

const maxNamesInHeadline = 3;

export function buildExposureNotifications(origin: Origin, report: ExposureReport): readonly NotificationMessage[] {
  const { groups, ended, newGuests, droppedGuests = [], stuckApplications: stuck = [] } = report;
  const reasons = stuck.map(({ row, application: { name, blocker } }) => ({ name: row.title, value: `${name}: ${blocker?.reason}` }));
  return [
    ...(ended.length === 0 ? [] : [describeEnd(origin, ended)]),
    ...groups.map((group) => describeGroup(origin, group)),
    ...describeUnpatchedGuests(origin, newGuests, 'is new, and is not patched', 'are new, and are not patched'),
    ...describeUnpatchedGuests(origin, droppedGuests, 'is no longer patched', 'are no longer patched'),
    ...(stuck.length === 0 ? [] : [buildMessage(origin, describeStuckApplications(stuck), reasons)]),
  ];
}

/** Lets a message about a schedule's problem name the machines that wait for that schedule. */
export function addWaitingMachines(message: NotificationMessage, machines: readonly MachineRef[]): NotificationMessage {
  const titles = machines.map(({ machine }) => machine);
  if (titles.length === 0) return message;
  const paragraph = nameMachines(machines, 'is waiting for security fixes', 'are waiting for security fixes');
  const named = addNotificationFact(message, { name: formatList(titles), value: 'waiting for security fixes' });
  return message.plain === undefined ? named : { ...named, plain: [...message.plain, paragraph] };
}

/** A subject and a push count many machines, and the mail names them all. */
function nameMachines(machines: readonly MachineRef[], singular: string, plural: string): Paragraph {
  const headline = `${formatList(machines.map(getShortName))} ${machines.length === 1 ? singular : plural}`;
  const short =
    machines.length > maxNamesInHeadline ? { headline: `${machines.length} machines ${plural}`, fullHeadline: headline } : { headline };
  return { level: 'important', ...short };
}

/** These messages go to the same receivers as the warnings of a run's result. */
function buildMessage(origin: Origin, paragraph: Paragraph, facts: NotificationMessage['facts']): NotificationMessage {
  const { headline: outcome, details = [], advice = [] } = paragraph;
  const text = joinText([...details, ...advice.map((step) => formatAdviceLine([step]))], '\n');
  const followsUp = [
    { kind: 'finished', severity: 'warning' },
    { kind: 'problems', severity: 'warning' },
  ] as const;
  return { ...origin, kind: 'problems', severity: 'info', outcome, text, facts, plain: [paragraph], followsUp };
}

function describeGroup(origin: Origin, { verdicts, isReminder }: ExposureGroup): NotificationMessage {
  const [first] = verdicts;

  const isAlike = verdicts.every(
    ({ summary, steps }) => summary === first?.summary && JSON.stringify(steps) === JSON.stringify(first.steps),
  );
  const age = formatDays(origin.atMs - Math.min(...(isAlike ? verdicts : verdicts.slice(0, 1)).map(({ sinceMs }) => sinceMs)));
  const describe = (verdict: ExposureVerdict): string =>
    isAlike ? capitalizeSentence(verdict.summary) : `${getShortName(verdict)}: ${verdict.summary}`;
  const paragraph: Paragraph = {
    ...nameMachines(verdicts, ...describeCondition(verdicts, isReminder ? 'still ' : '')),
    details: [
      ...(first === undefined ? [] : [`${describe(first)}.`]),
      ...(isReminder || first?.level === 'overdue' ? describeAge(first?.cause, age) : []),
    ],
    advice: toSentences(first?.steps ?? []),
    members: isAlike ? [] : verdicts.slice(1).map((verdict) => ({ headline: describe(verdict), advice: toSentences(verdict.steps) })),
  };
  const facts = verdicts.map(({ machine, summary }) => ({ name: machine, value: summary }));
  return addDismissAdvice({ ...buildMessage(origin, paragraph, facts), severity: 'warning', code: 'exposure' }, verdicts);
}

function describeCondition(verdicts: readonly ExposureVerdict[], still: string): readonly [string, string] {
  const cause = verdicts[0]?.cause;
  if (cause === 'out-of-support') return [`${still}runs a release without support`, `${still}run releases without support`];
  if (cause === 'unreadable' || cause === 'no-refresh')
    return [`${still}cannot be checked for security fixes`, `${still}cannot be checked for security fixes`];
  if (verdicts.every(({ mayBeOrdinary }) => mayBeOrdinary)) return [`may ${still}lack security fixes`, `may ${still}lack security fixes`];
  return [`${still}lacks security fixes`, `${still}lack security fixes`];
}

function describeAge(cause: ExposureCause | undefined, age: string): readonly string[] {
  if (cause === 'out-of-support') return [];
  return [cause === 'unreadable' || cause === 'no-refresh' ? `This has lasted ${age}.` : `The oldest fix has waited ${age}.`];
}

function toSentences(steps: readonly AdviceStep[]): readonly AdviceStep[] {
  return steps.map((step) => ({ ...step, text: `${capitalizeSentence(step.text)}${step.command === undefined ? '.' : ''}` }));
}

function describeEnd(origin: Origin, machines: readonly MachineRef[]): NotificationMessage {
  const paragraph = nameMachines(machines, 'is no longer overdue for security fixes', 'are no longer overdue for security fixes');
  const facts = machines.map(({ machine: name }) => ({ name, value: 'no longer overdue' }));
  return { ...buildMessage(origin, { ...paragraph, level: 'success' }, facts), code: 'exposure' };
}

const omissions = {
  'not-enrolled': { value: 'not enrolled', describe: (them: string) => `No entry in guests.patch covers ${them}.` },
  excluded: { value: 'excluded', describe: (them: string) => `The configuration or a tag excludes ${them}.` },
  unsupported: { value: 'not supported', describe: (them: string) => `proxroll cannot patch the system in ${them}.` },
  unscheduled: { value: 'in no schedule', describe: (them: string) => `No schedule includes ${them}.` },
} as const;

/** Guests with the same cause share a message. */
function describeUnpatchedGuests(
  origin: Origin,
  guests: readonly InventoryRow[],
  ...predicates: [string, string]
): readonly NotificationMessage[] {
  const getCause = ({ exclusion }: InventoryRow): keyof typeof omissions => exclusion ?? 'unscheduled';
  return groupBy(guests, getCause).map((group) => {
    const cause = getCause(group[0]);
    const { value, describe } = omissions[cause];
    const titles = group.map(({ title }) => title);
    const paragraph: Paragraph = {
      ...nameMachines(group.map(getRowMachine), ...predicates),
      // A guest without a schedule is still checked, so its missing fixes are reported.
      details: [describe(titles.length === 1 ? 'it' : 'them'), ...(cause === 'unscheduled' ? [] : ['No reminder follows.'])],
      advice: [
        cause === 'not-enrolled'
          ? { text: `For the line that enrols ${group.length === 1 ? 'it' : 'one'}, run`, command: `proxroll updates ${group[0].vmid}` }
          : { text: 'For the details, run', command: `proxroll updates${group.length === 1 ? ` ${group[0].vmid}` : ''}` },
      ],
    };
    return buildMessage(
      origin,
      paragraph,
      titles.map((name) => ({ name, value })),
    );
  });
}
