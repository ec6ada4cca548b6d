/** Creates the notifier for the configured receivers, and records which of them fail. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import { updateReceiverHealth } from '../../../engine/records/receiver-file.ts';
import type { Logger } from '../../../logging/logger.ts';
import { formatNotificationSubject } from '../../../model/notifications/message.ts';
import { applyDeliveryAttempt, listReceiverProblems, type ReceiverHealth } from '../../../model/notifications/receiver-health.ts';
import { receiverAcceptsMessage, type Subscriber } from '../../../model/notifications/receiver.ts';
import { buildAlertNotifications } from '../../../notifications/alert-messages.ts';
import { listMachineAlerts } from '../../../notifications/news-and-reminders.ts';
import { createNotifier, type Notifier } from '../../../notifications/notifier.ts';
import { tryRenderHtmlReport } from '../report-files.ts';
import { deliverByName, type NotificationReceiverSet } from './loaded-receivers.ts';
import { createOutbox } from './outbox-file.ts';
import { noteDeliveredNotice } from './announced-reboots.ts';

const rootMailIntervalMs = 7 * 86_400_000;

export function createSiteNotifier({ ports, config }: Runtime, loaded: NotificationReceiverSet, log: Logger): Notifier {
  const { clock, store } = ports;
  // A receiver whose secret cannot be read is included, so that its messages wait for it and its failure is noticed.
  const receivers = Object.entries(config.receivers).map(([name, { kind, severity, about }]) => ({ name, kind, severity, about }));

  /** Root gets a weekly mail about a failing receiver if no other receiver would hear of it. */
  async function mailRootIfUnheard(receiver: string, all: readonly ReceiverHealth[]): Promise<void> {
    const health = all.find((entry) => entry.receiver === receiver);
    if (health?.state !== 'failing' || Math.abs(clock.now() - (health.rootMailedAtMs ?? 0)) < rootMailIntervalMs) return;
    const changes = { begun: listMachineAlerts(listReceiverProblems([health])), ended: [], unwatched: [], reminders: [] };
    const [message] = buildAlertNotifications({ cluster: '', host: loaded.host }, clock.now(), changes);
    const works = ({ name }: Subscriber): boolean => all.every((entry) => entry.receiver !== name || entry.state === 'recovered');
    if (message === undefined || receivers.some((other) => works(other) && receiverAcceptsMessage(other, message))) return;
    const result = await loaded.deliver({ name: 'root', kind: 'mail', severity: 'info', about: [], to: ['root'] }, message);
    if (result.kind !== 'delivered') return log.warn({ why: result.why }, 'root gets no email about the failing notification target');
    await updateReceiverHealth(ports, (entries) =>
      entries.map((entry) =>
        entry.receiver === receiver && entry.state === 'failing' ? { ...entry, rootMailedAtMs: clock.now() } : entry,
      ),
    );
  }

  return createNotifier({
    receivers,
    clock,
    outbox: createOutbox(ports, loaded.redact, (err) => log.warn({ err }, 'an undelivered notification may not be sent again')),
    deliver: async ({ name }, message) => {
      const result = await deliverByName(loaded, name, message, (run) => tryRenderHtmlReport(store, run, loaded.redact));
      if (result.kind === 'delivered')
        await noteDeliveredNotice(store, message).catch((err: unknown) => log.warn({ err }, 'a reboot may be announced twice'));
      const attempt = { receiver: name, result, messageAtMs: message.atMs };
      await updateReceiverHealth(ports, (before) => applyDeliveryAttempt(before, attempt, clock.now()))
        .then((all) => mailRootIfUnheard(name, all))
        .catch((err: unknown) => log.warn({ err }, 'a failing notification target may go unnoticed'));
      return result;
    },
    onUndelivered: ({ receiver, message, attempts, why }) =>
      log.warn(
        { receiver: receiver.name, attempts, why: loaded.redact(why), message: formatNotificationSubject(message) },
        'a notification could not be delivered; try: proxroll notify test',
      ),
  });
}
