/**
 * Queues notifications and delivers them in the background, so that a slow receiver never delays the run. Failed deliveries are retried;
 * a message that still cannot be delivered is reported once and dropped.
 */
import type { NotificationMessage } from '../model/notifications/message.ts';
import { receiverAcceptsMessage, type DeliveryResult, type NotificationReceiver } from '../model/notifications/receiver.ts';
import { finishesWithinTimeout, type Clock } from '../ports/clock.ts';

export interface Notifier {
  /** Queues a message for every receiver that subscribes to it. This method returns immediately and never throws. */
  notify(message: NotificationMessage): void;
  /** Waits up to `timeoutMs` until all queued messages are delivered or dropped. Delivery continues after a timeout. */
  flush(timeoutMs: number): Promise<void>;
  /** Waits up to `timeoutMs` until all queued messages are delivered or dropped. After a timeout, the rest are reported as undelivered. */
  close(timeoutMs: number): Promise<void>;
}

export interface UndeliveredNotification {
  readonly receiver: NotificationReceiver;
  readonly message: NotificationMessage;
  /** The number of delivery attempts. It is missing if the message was dropped before the attempts were finished. */
  readonly attempts?: number;
  /** The reason may quote the receiver's response, so it must be redacted before it is shown. */
  readonly why: string;
}

export interface NotifierOptions {
  readonly receivers: readonly NotificationReceiver[];
  readonly clock: Clock;
  /** Makes a single delivery attempt. */
  readonly deliver: (receiver: NotificationReceiver, message: NotificationMessage) => Promise<DeliveryResult>;
  readonly onUndelivered: (notification: UndeliveredNotification) => void;
}

const retryDelaysMs = [5_000, 30_000, 120_000] as const;
/** If a receiver asks for a longer delay before the next attempt, this delay is used instead. */
const maxRetryDelayMs = 300_000;
/** Messages are sent to each receiver in order. The queue is bounded so that a receiver that stays down cannot fill the memory. */
const maxQueueLength = 50;

export function createNotifier({ receivers, clock, deliver, onUndelivered: onLost }: NotifierOptions): Notifier {
  const shutdown = new AbortController();
  const queues = receivers.map((receiver) => ({
    receiver,
    waiting: [] as NotificationMessage[],
    current: undefined as NotificationMessage | undefined,
    work: undefined as Promise<void> | undefined,
  }));

  type Queue = (typeof queues)[number];

  async function processQueue(queue: Queue): Promise<void> {
    for (let message = queue.waiting.shift(); message !== undefined; message = queue.waiting.shift()) {
      queue.current = message;
      await deliverWithRetries(queue, message);
      queue.current = undefined;
    }
    queue.work = undefined;
  }

  async function deliverWithRetries({ receiver }: Queue, message: NotificationMessage): Promise<void> {
    for (let attempts = 1; ; attempts++) {
      const delivery = await attempt(receiver, message);
      // After an abort, `close` has already reported the message as undelivered.
      if (delivery.kind === 'delivered' || shutdown.signal.aborted) return;
      const delayMs = retryDelaysMs[attempts - 1];
      if (delivery.kind === 'refused' || delayMs === undefined) return onLost({ receiver, message, attempts, why: delivery.why });
      await clock.sleep(Math.min(maxRetryDelayMs, Math.max(delayMs, delivery.afterMs ?? 0)), shutdown.signal);
      if (shutdown.signal.aborted) return;
    }
  }

  /** Makes one delivery attempt and catches every error, so that a bug in a notification client cannot end the run. */
  async function attempt(receiver: NotificationReceiver, message: NotificationMessage): Promise<DeliveryResult> {
    try {
      return await deliver(receiver, message);
    } catch (error) {
      return { kind: 'refused', why: `the notification could not be sent: ${(error as Error).message}` };
    }
  }

  function waitForQueues(timeoutMs: number): Promise<boolean> {
    return finishesWithinTimeout(clock, timeoutMs, Promise.all(queues.flatMap(({ work }) => work ?? [])));
  }

  return {
    notify(message) {
      for (const queue of queues.filter(({ receiver }) => receiverAcceptsMessage(receiver, message))) {
        if (queue.waiting.length >= maxQueueLength) {
          onLost({ receiver: queue.receiver, message, why: `${maxQueueLength} messages are already queued for this receiver` });
          continue;
        }
        queue.waiting.push(message);
        queue.work ??= processQueue(queue);
      }
    },
    flush: async (timeoutMs) => void (await waitForQueues(timeoutMs)),
    async close(timeoutMs) {
      if (await waitForQueues(timeoutMs)) return;
      // Aborting ends the retry delays immediately. An attempt that is in progress ends with its own timeout.
      shutdown.abort();
      for (const { receiver, current, waiting } of queues)
        for (const message of [...(current === undefined ? [] : [current]), ...waiting.splice(0)])
          onLost({ receiver, message, why: 'delivery timed out' });
    },
  };
}
