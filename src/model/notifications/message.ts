/** A notification about a run; `receiver.ts` has where it is sent. */
import { toSingleLine, stripControlCharacters } from '../text/untrusted-text.ts';

/** `planned`: a day before the timer starts a run. `blocked`: nothing was started. `failed`: the service ended with an error. `not-back`: sent by another node. */
export const notificationKinds = [
  'planned',
  'started',
  'reboot',
  'paused',
  'failed',
  'blocked',
  'finished',
  'abandoned',
  'not-back',
  'test',
] as const;
export type NotificationKind = (typeof notificationKinds)[number];

export const notificationSeverities = ['info', 'warning', 'error'] as const;
export type NotificationSeverity = (typeof notificationSeverities)[number];

export interface NotificationMessage {
  readonly kind: NotificationKind;
  readonly severity: NotificationSeverity;
  /** Empty if unknown. A lone node is its own cluster. */
  readonly cluster: string;
  readonly host: string;
  readonly run?: string;
  readonly atMs: number;
  /** What happened, in a few words without a full stop: `run paused at pve2 drain`. */
  readonly outcome: string;
  readonly text: string;
  readonly facts: readonly NotificationFact[];
  /** Instead of `facts` on a small screen, if they are too long for it. */
  readonly brief?: readonly NotificationFact[];
  /** Of a check, a pause or an exit: `proxroll explain` has a text for it. */
  readonly code?: string;
  readonly links?: readonly NotificationLink[];
}

export interface NotificationLink {
  readonly label: string;
  readonly url: string;
}

export interface NotificationFact {
  readonly name: string;
  readonly value: string;
}

/** The outcome first, because a phone shows some 40 characters: `3 nodes patched (homelab)`. */
export function formatNotificationSubject({ cluster, host, outcome }: Pick<NotificationMessage, 'cluster' | 'host' | 'outcome'>): string {
  return `${outcome} (${cluster === '' ? host : cluster})`;
}

/** The mark at its end is for mail filters. */
export function formatMailSubject(message: Pick<NotificationMessage, 'cluster' | 'host' | 'outcome'>): string {
  return `${formatNotificationSubject(message)} [proxroll]`;
}

/** The message as plain text, without its subject. */
export function formatPlainTextBody({ text, facts, run }: Pick<NotificationMessage, 'text' | 'facts' | 'run'>): string {
  const lines = facts.map(({ name, value }) => `${name}: ${value}`);
  return [
    ...(text === '' ? [] : [text]),
    ...(lines.length === 0 ? [] : [lines.join('\n')]),
    ...(run === undefined ? [] : [`run ${run}`]),
  ].join('\n\n');
}

/** The short form for a phone or a channel. */
export function toShortNotification({ brief, ...message }: NotificationMessage): NotificationMessage {
  return brief === undefined ? message : { ...message, facts: brief };
}

/** Without control codes that machines may have sent. Facts become one line each; text keeps its line breaks. */
export function sanitizeNotification({ brief, ...message }: NotificationMessage): NotificationMessage {
  const lines = (text: string) => text.split('\n').map(stripControlCharacters).join('\n');
  const plain = (facts: readonly NotificationFact[]) =>
    facts.map(({ name, value }) => ({ name: toSingleLine(name), value: toSingleLine(value) }));
  return {
    ...message,
    outcome: lines(message.outcome),
    text: lines(message.text),
    facts: plain(message.facts),
    ...(brief === undefined ? {} : { brief: plain(brief) }),
  };
}

/** It can be read in the morning: a phone makes no sound for it. The timer is due at night, and so is what is told a day before. */
export function isSilentNotification({ kind, severity }: Pick<NotificationMessage, 'kind' | 'severity'>): boolean {
  return kind !== 'test' && (severity === 'info' || kind === 'planned' || (kind === 'finished' && severity !== 'error'));
}

export function isSeverityAtLeast(severity: NotificationSeverity, wanted: NotificationSeverity): boolean {
  return notificationSeverities.indexOf(severity) >= notificationSeverities.indexOf(wanted);
}

const placeholderPattern = /\{\{([^{}]*)\}\}/g;

const placeholderValues: Readonly<Record<string, (message: NotificationMessage) => string>> = {
  subject: formatNotificationSubject,
  body: formatPlainTextBody,
  outcome: ({ outcome }) => outcome,
  text: ({ text }) => text,
  facts: ({ facts }) => facts.map(({ name, value }) => `${name}: ${value}`).join('\n'),
  kind: ({ kind }) => kind,
  severity: ({ severity }) => severity,
  cluster: ({ cluster }) => cluster,
  host: ({ host }) => host,
  run: ({ run }) => run ?? '',
  time: ({ atMs }) => new Date(atMs).toISOString(),
};

/** The body of a webhook, with `{{placeholders}}` for the parts of a message. */
export const webhookPlaceholders: readonly string[] = Object.keys(placeholderValues);

export function findUnknownPlaceholders(template: string): readonly string[] {
  return [...template.matchAll(placeholderPattern)]
    .map(([, name = '']) => name.trim())
    .filter((name) => !Object.hasOwn(placeholderValues, name));
}

/** @param escape applied to each value */
export function renderWebhookTemplate(template: string, message: NotificationMessage, escape: (value: string) => string): string {
  return template.replaceAll(placeholderPattern, (whole, between: string) => {
    const name = between.trim();
    const part = Object.hasOwn(placeholderValues, name) ? placeholderValues[name] : undefined;
    return part === undefined ? whole : escape(part(message));
  });
}

/** Inside the quotes of a JSON string. */
export function escapeJsonString(value: string): string {
  return JSON.stringify(value).slice(1, -1);
}
