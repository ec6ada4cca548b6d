/**
 * Tells receivers what happened, without delaying the run: `tell` returns at once, what fails is tried
 * again, and what cannot be delivered is said once and forgotten.
 */
import type { NotificationMessage } from '../model/notifications/message.ts';
import { receiverAcceptsMessage, type DeliveryResult, type NotificationReceiver } from '../model/notifications/receiver.ts';
import { finishesWithinTimeout, type Clock } from '../ports/clock.ts';

export interface Notifier {
  /** Takes a message for every receiver that wants it. Returns at once; never throws. */
  notify(message: NotificationMessage): void;
  /** Resolves when all that was told until now has arrived or was given up, or after `timeLimitMs`; then it is tried on. */
  flush(limitMs: number): Promise<void>;
  /** Resolves when everything was delivered or given up, at the latest after `timeLimitMs`; what is left then is given up. */
  close(limitMs: number): Promise<void>;
}

/** A message that did not arrive. */
export interface UndeliveredNotification {
  readonly receiver: NotificationReceiver;
  readonly message: NotificationMessage;
  /** Missing where they were not counted to their end. */
  readonly attempts?: number;
  /** As the receiver said it: to be redacted. */
  readonly why: string;
}

export interface NotifierOptions {
  readonly receivers: readonly NotificationReceiver[];
  readonly clock: Clock;
  /** One attempt. */
  readonly deliver: (receiver: NotificationReceiver, message: NotificationMessage) => Promise<DeliveryResult>;
  readonly onUndelivered: (lost: UndeliveredNotification) => void;
}

/** Between one attempt and the next. */
const retryDelaysMs = [5_000, 30_000, 120_000] as const;
/** A receiver that asks for more patience does not get it. */
const maxRetryDelayMs = 300_000;
/** Each receiver's messages wait for the one before; a receiver that is away for a whole run must not fill the memory. */
const maxQueueLength = 50;

export function createNotifier({ receivers, clock, deliver, onUndelivered: onLost }: NotifierOptions): Notifier {
  const end = new AbortController();
  const queues = receivers.map((receiver) => ({
    receiver,
    waiting: [] as NotificationMessage[],
    current: undefined as NotificationMessage | undefined,
    work: undefined as Promise<void> | undefined,
  }));

  type Queue = (typeof queues)[number];

  async function workOff(queue: Queue): Promise<void> {
    for (let message = queue.waiting.shift(); message !== undefined; message = queue.waiting.shift()) {
      queue.current = message;
      await untilTold(queue, message);
      queue.current = undefined;
    }
    queue.work = undefined;
  }

  async function untilTold({ receiver }: Queue, message: NotificationMessage): Promise<void> {
    for (let attempts = 1; ; attempts++) {
      const delivery = await attempt(receiver, message);
      // `settled` has reported it as lost already.
      if (delivery.kind === 'delivered' || end.signal.aborted) return;
      const pauseMs = retryDelaysMs[attempts - 1];
      if (delivery.kind === 'refused' || pauseMs === undefined) return onLost({ receiver, message, attempts, why: delivery.why });
      await clock.sleep(Math.min(maxRetryDelayMs, Math.max(pauseMs, delivery.afterMs ?? 0)), end.signal);
      if (end.signal.aborted) return;
    }
  }

  /** A bug in a client must not end the run either. */
  async function attempt(receiver: NotificationReceiver, message: NotificationMessage): Promise<DeliveryResult> {
    try {
      return await deliver(receiver, message);
    } catch (error) {
      return { kind: 'refused', why: `it could not be sent: ${(error as Error).message}` };
    }
  }

  function isDone(limitMs: number): Promise<boolean> {
    return finishesWithinTimeout(clock, limitMs, Promise.all(queues.flatMap(({ work }) => work ?? [])));
  }

  return {
    notify(message) {
      for (const queue of queues.filter(({ receiver }) => receiverAcceptsMessage(receiver, message))) {
        if (queue.waiting.length >= maxQueueLength) {
          onLost({ receiver: queue.receiver, message, why: `${maxQueueLength} messages wait for it already` });
          continue;
        }
        queue.waiting.push(message);
        queue.work ??= workOff(queue);
      }
    },
    flush: async (limitMs) => void (await isDone(limitMs)),
    async close(limitMs) {
      if (await isDone(limitMs)) return;
      // Waits end at once; an attempt that is under way ends by its own deadline.
      end.abort();
      for (const { receiver, current, waiting } of queues)
        for (const message of [...(current === undefined ? [] : [current]), ...waiting.splice(0)])
          onLost({ receiver, message, why: 'it was not told in time' });
    },
  };
}
