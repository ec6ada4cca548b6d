/** Types and formatting for notifications. `receiver.ts` describes where they are sent. */
import { toSingleLineText, toSingleLine, stripControlCharacters } from '../text/untrusted-text.ts';
import type { HowTo } from '../records/how-to.ts';
import type { NamedMachineOutcome, RunOutcome } from '../run/outcome.ts';
import type { AdviceStep } from '../text/advice-steps.ts';
import { replaceInText, type RichText } from '../text/rich-text.ts';
import type { Paragraph } from './paragraph.ts';

/**
 * The kinds of notification. `planned` is sent a day before the timer starts a run, `blocked` when a run is not allowed to start, and
 * `failed` when the service ends with an error. `drained` says that a node is out of service as intended. `not-back` is sent by another
 * node if the node that runs proxroll does not return from its reboot. `unhealthy` says that a node got worse after its run.
 * `problems` says that problems have begun, are still open or have ended.
 */
export const notificationKinds = [
  'planned',
  'started',
  'reboot',
  'paused',
  'drained',
  'failed',
  'blocked',
  'finished',
  'abandoned',
  'not-back',
  'unhealthy',
  'problems',
  'test',
] as const;
export type NotificationKind = (typeof notificationKinds)[number];

/**
 * The topics to which a notification receiver can subscribe: every notification kind, plus two more. `own-reboot` is the reboot of the node
 * that runs proxroll, and `result` is the end of any run that had something to do or to report.
 */
export const notificationTopics = [...notificationKinds, 'own-reboot', 'result'] as const;
export type NotificationTopic = (typeof notificationTopics)[number];

export const notificationSeverities = ['info', 'warning', 'error'] as const;
export type NotificationSeverity = (typeof notificationSeverities)[number];

/** What decides which receivers have got a message about a run that needed attention. */
export interface Alarm {
  readonly kind: NotificationKind;
  readonly severity: NotificationSeverity;
}

export interface NotificationMessage {
  readonly kind: NotificationKind;
  readonly severity: NotificationSeverity;
  /** Set on a `reboot` notification if the node that reboots is the one that runs proxroll. */
  readonly isOwnReboot?: true;
  /** The nodes whose reboot a `planned` or `reboot` notification announces. */
  readonly reboots?: readonly string[];
  /** Set if the notification is about a run whose plan was empty. */
  readonly hadEmptyPlan?: true;
  /** The cluster name, or an empty string if it is unknown. A standalone node uses its own name. */
  readonly cluster: string;
  readonly host: string;
  readonly run?: string;
  /** The named schedule that the message is about. */
  readonly schedule?: string;
  readonly atMs: number;
  /** A short headline without a full stop, such as `run paused at pve2 drain`. */
  readonly outcome: string;
  /** Set if the message only says that the timer does its usual work. People get it only if they have asked for its kind. */
  readonly isRoutine?: true;
  readonly text: RichText;
  readonly facts: readonly NotificationFact[];
  /** What people read instead of `outcome`, `text` and `facts`, which stay as they are for the programs behind webhooks. */
  readonly plain?: readonly Paragraph[];
  /** The run's report in the web UI. */
  readonly reportUrl?: string;
  /** The code of the failed check, the pause or the exit status. `proxroll explain` documents each code. */
  readonly code?: string;
  /** The page of the manual for the message's problems. Its link replaces that of the code. */
  readonly howTo?: HowTo;
  readonly links?: readonly NotificationLink[];
  /** Set, with `machines`, if the message says that a run has paused or ended. */
  readonly runOutcome?: RunOutcome;
  readonly machines?: readonly NamedMachineOutcome[];
  /** The earlier alarms about the run. Their receivers get this message, whatever their settings. */
  readonly followsUp?: readonly Alarm[];
}

export interface NotificationLink {
  readonly label: string;
  readonly url: string;
}

export interface NotificationFact {
  readonly name: string;
  readonly value: RichText;
  /** The same as `value`, divided for a layout in which commands have their own lines. */
  readonly steps?: readonly AdviceStep[];
}

type SubjectFields = Pick<NotificationMessage, 'cluster' | 'host' | 'outcome' | 'schedule'>;

/** Formats a subject such as `3 nodes patched (homelab)`. The outcome comes first, because a phone shows only about 40 characters. */
export function formatNotificationSubject({ cluster, host, outcome, schedule }: SubjectFields): string {
  return `${outcome} (${cluster === '' ? host : cluster}${schedule === undefined ? '' : `, ${schedule}`})`;
}

/** The `[proxroll]` suffix lets mail filters recognise the message. */
export function formatMailSubject(message: SubjectFields): string {
  return `${formatNotificationSubject(message)} [proxroll]`;
}

export function formatPlainTextBody({ text, facts, run }: Pick<NotificationMessage, 'text' | 'facts' | 'run'>): string {
  const lines = facts.map(({ name, value }) => `${name}: ${value}`);
  return [
    ...(text === '' ? [] : [text]),
    ...(lines.length === 0 ? [] : [lines.join('\n')]),
    ...(run === undefined ? [] : [`run ${run}`]),
  ].join('\n\n');
}

export function hasReport({ kind, run }: NotificationMessage): boolean {
  return run !== undefined && (kind === 'finished' || kind === 'abandoned');
}

/**
 * Removes control characters from a notification, which may quote output from other machines. Each name-value pair in `facts` becomes a
 * single line, while `text` keeps its line breaks.
 */
export function sanitizeNotification(message: NotificationMessage): NotificationMessage {
  const lines = (text: string) => text.split('\n').map(stripControlCharacters).join('\n');
  const sanitizeFacts = (facts: readonly NotificationFact[]) =>
    facts.map(({ name, value }) => ({ name: toSingleLine(name), value: toSingleLineText(value) }));
  return {
    ...message,
    outcome: lines(message.outcome),
    text: replaceInText(message.text, lines),
    facts: sanitizeFacts(message.facts),
  };
}

export type PushPriority = 'silent' | 'normal' | 'top';

/**
 * Only what is down or waits for a person has the top priority. Results, advance notices and the reminders of a drained node usually come
 * at night, so they are silent otherwise.
 */
export function getPushPriority({ kind, severity, code, plain }: NotificationMessage): PushPriority {
  if (kind === 'test') return 'normal';
  if (severity === 'info' || kind === 'planned' || code === 'node.drained') return 'silent';
  if (plain?.some(({ level }) => level === 'urgent') ?? severity === 'error') return 'top';
  return kind === 'finished' ? 'silent' : 'normal';
}

/** The colour of an error is kept for what is urgent, too. */
export function getShownSeverity(message: NotificationMessage): NotificationSeverity {
  if (getPushPriority(message) === 'top') return 'error';
  return message.severity === 'info' ? 'info' : 'warning';
}

/** A chat service has only one sound, which is therefore its top priority. */
export function isSilentNotification(message: NotificationMessage): boolean {
  return message.kind !== 'test' && getPushPriority(message) !== 'top';
}

export function isSeverityAtLeast(severity: NotificationSeverity, minimum: NotificationSeverity): boolean {
  return notificationSeverities.indexOf(severity) >= notificationSeverities.indexOf(minimum);
}

const placeholderPattern = /\{\{([^{}]*)\}\}/g;

const placeholderValues: Readonly<Record<string, (message: NotificationMessage) => string>> = {
  subject: formatNotificationSubject,
  body: formatPlainTextBody,
  outcome: ({ outcome }) => outcome,
  text: ({ text }) => String(text),
  facts: ({ facts }) => facts.map(({ name, value }) => `${name}: ${value}`).join('\n'),
  kind: ({ kind }) => kind,
  severity: ({ severity }) => severity,
  cluster: ({ cluster }) => cluster,
  host: ({ host }) => host,
  run: ({ run }) => run ?? '',
  schedule: ({ schedule }) => schedule ?? '',
  run_outcome: ({ runOutcome }) => runOutcome ?? '',
  time: ({ atMs }) => new Date(atMs).toISOString(),
};

/** The names that can be used as `{{placeholders}}` in a webhook's body template. */
export const webhookPlaceholders: readonly string[] = Object.keys(placeholderValues);

export function findUnknownWebhookPlaceholders(template: string): readonly string[] {
  return [...template.matchAll(placeholderPattern)]
    .map(([, name = '']) => name.trim())
    .filter((name) => !Object.hasOwn(placeholderValues, name));
}

/**
 * Replaces the placeholders in a template.
 *
 * @param escape - The function that escapes each inserted value.
 */
export function renderWebhookTemplate(template: string, message: NotificationMessage, escape: (value: string) => string): string {
  return template.replaceAll(placeholderPattern, (whole, rawName: string) => {
    const name = rawName.trim();
    const getValue = Object.hasOwn(placeholderValues, name) ? placeholderValues[name] : undefined;
    return getValue === undefined ? whole : escape(getValue(message));
  });
}

/** Escapes a value for use between the quotes of a JSON string. */
export function escapeJsonString(value: string): string {
  return JSON.stringify(value).slice(1, -1);
}
