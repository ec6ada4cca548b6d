/** Reduces a delivered notification to what the judges need. */
import type { World } from '../../sim/world/world.ts';
import { formatNotificationSubject, formatPlainTextBody, type NotificationMessage } from '../../src/model/notifications/message.ts';
import { buildEmail } from '../../src/notifications/email.ts';
import { hourMs } from './local-time.ts';
import type { ReceivedMessage } from './observations.ts';
import { renamedSuffix } from './schedules.ts';

export function toReceivedMessage(message: NotificationMessage, world: World): ReceivedMessage {
  const atMs = world.timers.now();
  const subject = formatNotificationSubject(message);
  const text = `${subject}\n${formatPlainTextBody(message)}`;
  const failedMachines = (message.machines ?? []).flatMap(({ name, outcome }) =>
    outcome === 'failed' || outcome === 'unhealthy' ? [name] : [],
  );
  const writtenAtMs = atMs - message.atMs > hourMs ? message.atMs : atMs;
  const schedule = message.schedule === undefined ? {} : { schedule: message.schedule.replace(renamedSuffix, '') };
  const email = buildEmail({ to: ['root'] }, message);
  const mail = `${email.subject}\n${email.text}`;
  // A single server's name is in every subject, as the sender.
  const named = listNamedMachines(mail.replace(/\([^()]*\) \[proxroll\]/, ''), world);
  const warnsOf = named.filter((machine) => isWarningAbout(message, machine));
  return { ...message, ...schedule, atMs, writtenAtMs, subject, text, mail, failedMachines, warnsOf };
}

/** Returns the titles of the machines that a text calls by their title or their name. */
export function listNamedMachines(text: string, { nodes, guests }: World): readonly string[] {
  const words = new Set(text.match(/(?:(?:vm|ct) (?=\d))?[\w-]+/g));
  return [
    ...nodes.flatMap(({ name }) => (words.has(name) ? name : [])),
    ...guests.all.flatMap(({ title, name }) => (words.has(title) || words.has(name) ? title : [])),
  ];
}

/** A notice lists every machine of its plan, a result also those that went well, and a guest's problem may mention its node. */
function isWarningAbout(message: NotificationMessage, machine: string): boolean {
  const { kind, severity, machines, facts } = message;
  if (severity === 'info' || kind === 'planned' || kind === 'started' || kind === 'reboot') return false;
  if (kind === 'problems') return facts.some(({ name }) => name.includes(machine));
  return (
    machines?.some(({ name, outcome }) => name.startsWith(machine) && outcome !== 'done' && outcome !== 'up-to-date') ??
    `${message.outcome}\n${formatPlainTextBody(message)}`.includes(machine)
  );
}
