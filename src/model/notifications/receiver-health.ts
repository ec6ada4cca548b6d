/** Decides when a receiver has failed for long enough to be an open problem. Only a delivery, or its removal, ends that. */
import { z } from 'zod';
import type { MachineProblem } from '../records/open-problems.ts';
import { formatAdviceLine } from '../text/advice-steps.ts';
import { toSingleLine } from '../text/untrusted-text.ts';
import type { DeliveryResult } from './receiver.ts';

const failureSchema = z.object({ receiver: z.string(), sinceMs: z.number() });

export const receiverHealthSchema = z.discriminatedUnion('state', [
  failureSchema.extend({ state: z.literal('retrying') }),
  failureSchema.extend({ state: z.literal('failing'), why: z.string(), rootMailedAtMs: z.number().optional() }),
  failureSchema.extend({ state: z.literal('recovered') }),
]);
/** A receiver that has never failed has no entry. */
export type ReceiverHealth = Readonly<z.infer<typeof receiverHealthSchema>>;

export interface DeliveryAttempt {
  readonly receiver: string;
  /** Its reason must not contain secrets. */
  readonly result: DeliveryResult;
  readonly messageAtMs: number;
  /** Nothing repeats a test message, so its failure opens the problem at once. */
  readonly isTest?: true;
}

export type ReceiverTest = Pick<DeliveryAttempt, 'receiver' | 'result'>;

const graceMs = 86_400_000;
const maxReasonLength = 200;

export function applyDeliveryAttempt(
  before: readonly ReceiverHealth[],
  attempt: DeliveryAttempt,
  nowMs: number,
): readonly ReceiverHealth[] {
  const own = before.find(({ receiver }) => receiver === attempt.receiver);
  const after = getNextHealth(own, attempt, nowMs);
  if (after === undefined) return before;
  return own === undefined ? [...before, after] : before.map((entry) => (entry === own ? after : entry));
}

function getNextHealth(
  before: ReceiverHealth | undefined,
  { receiver, result, messageAtMs, isTest }: DeliveryAttempt,
  nowMs: number,
): ReceiverHealth | undefined {
  if (result.kind === 'delivered')
    return before === undefined || before.state === 'recovered' ? before : { receiver, state: 'recovered', sinceMs: nowMs };
  // A receiver may refuse one message for good and accept the later ones. The retries of that message must not reopen the problem.
  if (before?.state === 'recovered' && messageAtMs < before.sinceMs && before.sinceMs <= nowMs) return before;
  const failure =
    before === undefined || before.state === 'recovered' ? ({ receiver, state: 'retrying', sinceMs: nowMs } as const) : before;
  const sinceMs = Math.min(failure.sinceMs, nowMs);
  if (failure.state === 'retrying' && isTest !== true && nowMs - sinceMs < graceMs) return { ...failure, sinceMs };
  return { ...failure, state: 'failing', sinceMs, why: toSingleLine(result.why, maxReasonLength) };
}

export function listReceiverProblems(receivers: readonly ReceiverHealth[]): readonly MachineProblem[] {
  const steps = [{ text: 'repair it, or remove it from the configuration, and then run', command: 'proxroll notify test' }];
  return receivers.flatMap((health): readonly MachineProblem[] => {
    if (health.state !== 'failing') return [];
    const { receiver, why, sinceMs } = health;
    const summary = `the last attempt failed: ${why}`;
    return [{ machine: `receiver ${receiver}`, kind: 'receiver', summary, steps, remedy: formatAdviceLine(steps), sinceMs }];
  });
}
