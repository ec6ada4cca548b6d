/** Removes configured secrets and the arguments of hooks from a run's events before they are stored, so that no reader needs to know them. */
import { toPublicArgv } from '../secrets/public-form.ts';
import { redactDeep } from '../secrets/redact.ts';
import type { RunEvent } from './event.ts';
import { isRichText } from '../text/rich-text.ts';

/** The fields that can quote another program. All others stay as they are, because a short password may be a part of a name or an id. */
export const proseFields: ReadonlySet<string> = new Set([
  'headline',
  'headlines',
  'evidence',
  'symptoms',
  'advice',
  'preconditions',
  'takesBack',
  'why',
  'detail',
  'output',
  'left',
  'undone',
  'refused',
  'outstanding',
]);

export function redactRunEvent(original: RunEvent, redact: ((text: string) => string) | undefined): RunEvent {
  const event = maskHookCommands(original);
  if (redact === undefined) return event;
  // A step's result of one word is a name that later steps read, such as that of a snapshot.
  if (event.type === 'step.done' && !/\s/.test(event.detail ?? '')) return event;
  return redactProseFields(event, redact) as RunEvent;
}

function maskHookCommands(event: RunEvent): RunEvent {
  if (event.type === 'hook.started') return { ...event, command: toPublicArgv(event.command) };
  if ((event.type === 'change.made' || event.type === 'change.reverted') && event.change.kind === 'hook') {
    const { call } = event.change;
    return { ...event, change: { ...event.change, call: { ...call, command: toPublicArgv(call.command) } } };
  }
  return event;
}

function redactProseFields(value: unknown, redact: (text: string) => string): unknown {
  if (Array.isArray(value)) return value.map((item: unknown) => redactProseFields(item, redact));
  if (typeof value !== 'object' || value === null || isRichText(value)) return value;
  const isText = (item: unknown): boolean => isRichText(item) || (Array.isArray(item) && item.every(isText));
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [
      name,
      proseFields.has(name) && isText(item) ? redactDeep<unknown>(item, redact) : redactProseFields(item, redact),
    ]),
  );
}
