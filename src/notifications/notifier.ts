/**
 * Queues notifications and delivers them in the background, so that a slow receiver never delays the run. Failed deliveries are retried
 * for a few minutes. A message stays in the outbox until it has arrived, and each later process tries it once more, ahead of its own.
 */
import { createHash } from 'node:crypto';
import type { NotificationMessage } from '../model/notifications/message.ts';
import { receiverAcceptsMessage, type DeliveryResult, type Subscriber } from '../model/notifications/receiver.ts';
import { finishesWithinTimeout, type Clock } from '../ports/clock.ts';
import { isUnclaimed, markAsDelayed, pruneOutbox, type Outbox, type OutboxEntry } from './outbox.ts';

export interface Notifier {
  /** Queues a message for every receiver that subscribes to it, and returns whether there is one. It neither waits nor throws. */
  notify(message: NotificationMessage): boolean;
  /** Queues what earlier processes could not deliver. */
  resend(): void;
  /** Waits up to `timeoutMs` until all queued messages are delivered or have failed. Delivery continues after a timeout. */
  flush(timeoutMs: number): Promise<void>;
  /** Waits up to `timeoutMs` until all queued messages are delivered or have failed. After a timeout, the rest are reported as undelivered. */
  close(timeoutMs: number): Promise<void>;
}

export interface UndeliveredNotification {
  readonly receiver: Subscriber;
  readonly message: NotificationMessage;
  /** The number of delivery attempts. It is missing if the message was dropped before the attempts were finished. */
  readonly attempts?: number;
  /** The reason may quote the receiver's response, so it must be redacted before it is shown. */
  readonly why: string;
}

export interface NotifierOptions<Receiver> {
  readonly receivers: readonly Receiver[];
  readonly clock: Clock;
  /** Without it, a message does not outlive this process. */
  readonly outbox?: Outbox;
  /** Makes a single delivery attempt. */
  readonly deliver: (receiver: Receiver, message: NotificationMessage) => Promise<DeliveryResult>;
  readonly onUndelivered: (notification: UndeliveredNotification) => void;
}

const retryDelaysMs = [5_000, 30_000, 120_000] as const;
/** If a receiver asks for a longer delay before the next attempt, this delay is used instead. */
const maxRetryDelayMs = 300_000;
/** Messages are sent to each receiver in order. The queue is bounded so that a receiver that stays down cannot fill the memory. */
const maxQueueLength = 50;
const outboxTimeoutMs = 5_000;

type OutboxChange = Parameters<Outbox['update']>[0];

interface QueuedMessage {
  readonly id: string;
  readonly message: NotificationMessage;
  readonly retryDelaysMs: readonly number[];
}

export function createNotifier<Receiver extends Subscriber>(options: NotifierOptions<Receiver>): Notifier {
  const { receivers, clock, outbox, deliver, onUndelivered } = options;
  const shutdown = new AbortController();
  const queues = receivers.map((receiver) => ({
    receiver,
    waiting: [] as QueuedMessage[],
    current: undefined as QueuedMessage | undefined,
    work: undefined as Promise<void> | undefined,
  }));
  type Queue = (typeof queues)[number];
  /** Changes of the outbox are made in order. A delivery does not wait for them. */
  let stored: Promise<unknown> = Promise.resolve();
  let backlog: Promise<void> | undefined;
  const pendingChanges: OutboxChange[] = [];

  /** Each write replaces the whole outbox, so the changes that arrive during one write share the next. */
  function updateOutbox(change: OutboxChange): void {
    pendingChanges.push(change);
    if (pendingChanges.length === 1) stored = stored.then(storePendingChanges);
  }

  async function storePendingChanges(): Promise<void> {
    const changes = pendingChanges.splice(0);
    await outbox?.update((entries) => {
      const changed = changes.reduce((current, change) => change(current), entries);
      return pruneOutbox(changed, clock.now());
    });
  }

  function releaseClaims(ids: readonly string[]): void {
    updateOutbox((entries) => entries.map((entry) => (ids.includes(entry.id) ? { ...entry, claimedAtMs: undefined } : entry)));
  }

  function resend(): void {
    if (outbox !== undefined && backlog === undefined) stored = backlog = queueBacklog(outbox);
  }

  async function queueBacklog(source: Outbox): Promise<void> {
    let claimed: readonly OutboxEntry[] = [];
    const claim = (all: readonly OutboxEntry[]): readonly OutboxEntry[] => {
      const entries = pruneOutbox(all, clock.now());
      claimed = entries.filter((entry) => isUnclaimed(entry, clock.now()) && receivers.some(({ name }) => name === entry.receiver));
      return entries.map((entry) => (claimed.includes(entry) ? { ...entry, claimedAtMs: clock.now() } : entry));
    };
    // If the outbox cannot be written, its messages would arrive again every hour.
    if (!(await source.hasEntries()) || !(await source.update(claim)) || shutdown.signal.aborted) return;
    for (const queue of queues) {
      const own = claimed.filter(({ receiver }) => receiver === queue.receiver.name);
      queue.waiting.unshift(...own.map(({ id, message }) => ({ id, message: markAsDelayed(message), retryDelaysMs: [] })));
      queue.work ??= processQueue(queue);
    }
  }

  async function processQueue(queue: Queue): Promise<void> {
    if (backlog !== undefined) await finishesWithinTimeout(clock, outboxTimeoutMs, backlog);
    while ((queue.current = queue.waiting.shift()) !== undefined) await deliverWithRetries(queue.receiver, queue.current);
    queue.work = undefined;
  }

  async function deliverWithRetries(receiver: Receiver, queued: QueuedMessage): Promise<void> {
    const { id, message } = queued;
    for (let attempts = 1; ; attempts++) {
      const delivery = await attempt(receiver, message);
      if (delivery.kind === 'delivered') return updateOutbox((entries) => entries.filter((entry) => entry.id !== id));
      // After an abort, `close` has already reported the message as undelivered.
      if (shutdown.signal.aborted) return;
      const delayMs = queued.retryDelaysMs[attempts - 1];
      if (delivery.kind === 'refused' || delayMs === undefined) {
        releaseClaims([id]);
        return onUndelivered({ receiver, message, attempts, why: delivery.why });
      }
      await clock.sleep(Math.min(maxRetryDelayMs, Math.max(delayMs, delivery.afterMs ?? 0)), shutdown.signal);
      if (shutdown.signal.aborted) return;
    }
  }

  /** Makes one delivery attempt and catches every error, so that a bug in a notification client cannot end the run. */
  async function attempt(receiver: Receiver, message: NotificationMessage): Promise<DeliveryResult> {
    try {
      return await deliver(receiver, message);
    } catch (error) {
      return { kind: 'refused', why: `the notification could not be sent: ${(error as Error).message}` };
    }
  }

  function enqueue(queue: Queue, message: NotificationMessage): void {
    const { receiver } = queue;
    const id = createHash('sha256')
      .update(JSON.stringify([receiver.name, message]))
      .digest('hex')
      .slice(0, 16);
    resend();
    updateOutbox((entries) => [...entries, { id, receiver: receiver.name, claimedAtMs: clock.now(), message }]);
    if (queue.waiting.length >= maxQueueLength)
      return onUndelivered({ receiver, message, why: `${maxQueueLength} notifications are already queued for this target` });
    queue.waiting.push({ id, message, retryDelaysMs });
    queue.work ??= processQueue(queue);
  }

  async function waitForQueues(): Promise<void> {
    await backlog;
    await Promise.all(queues.flatMap(({ work }) => work ?? []));
    await stored;
  }

  return {
    notify(message) {
      const subscribed = queues.filter(({ receiver }) => receiverAcceptsMessage(receiver, message));
      for (const queue of subscribed) enqueue(queue, message);
      return subscribed.length > 0;
    },
    resend,
    flush: async (timeoutMs) => void (await finishesWithinTimeout(clock, timeoutMs, waitForQueues())),
    async close(timeoutMs) {
      if (await finishesWithinTimeout(clock, timeoutMs, waitForQueues())) return;
      // Aborting ends the retry delays immediately. An attempt that is in progress ends with its own timeout.
      shutdown.abort();
      const rest = queues.flatMap(({ receiver, current, waiting }) =>
        [...(current === undefined ? [] : [current]), ...waiting.splice(0)].map((queued) => ({ receiver, ...queued })),
      );
      for (const { receiver, message } of rest) onUndelivered({ receiver, message, why: 'delivery timed out' });
      releaseClaims(rest.map(({ id }) => id));
      await finishesWithinTimeout(clock, outboxTimeoutMs, stored);
    },
  };
}
