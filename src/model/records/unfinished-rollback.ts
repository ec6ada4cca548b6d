/** A rollback or restore that a run has begun and could not finish. The record keeps it until a later run or a person has ended it. */
import { z } from 'zod';
import { getRestorePaths } from '../guests/guest-restore.ts';
import { posixQuote } from '../text/posix-quote.ts';
import type { GuestFingerprint } from './guest-fingerprint.ts';
import { adviceSchema, type Fault, type UnverifiedTurn } from './turn-facts.ts';

const names = z.array(z.string()).readonly();

export const unfinishedRollbackSchema = z.object({
  run: z.string(),
  /** The guest's title in that run. */
  title: z.string(),
  node: z.string(),
  sinceMs: z.number(),
  /** The name of the snapshot, or the volume ID of the backup. */
  copy: z.string(),
  /** How a person ends it without proxroll. */
  byHand: adviceSchema,
  restore: z
    .object({
      unit: z.string(),
      replaced: z.array(z.object({ key: z.string(), storage: z.string(), volume: z.string() })).readonly(),
      storages: names,
      earlierVolumes: names,
    })
    .optional(),
  /** Set if the guest is kept outside HA. `requested` is the state that it gets back. */
  ha: z.object({ sid: z.string(), requested: z.string() }).optional(),
  /** True if somebody has unlocked or moved the guest before it had its configuration back. Only a person can then end the restore. */
  isTakenOver: z.literal(true).optional(),
});

export type UnfinishedRollback = Readonly<z.infer<typeof unfinishedRollbackSchema>>;

export function describeUnfinishedRollback({ run, restore, isTakenOver }: UnfinishedRollback): string {
  if (restore === undefined) return `run ${run} could not finish its rollback`;
  return isTakenOver === true
    ? `it was unlocked or moved before run ${run} had finished its restore, so its disks and settings may be incomplete`
    : `run ${run} could not finish its restore, so it stays stopped`;
}

/** The damage of its turn says how to complete a rollback to a snapshot. A restore is a problem of its own, because no baseline shows it. */
export function buildRestoreFault(
  rollback: UnfinishedRollback,
  { kind, vmid }: GuestFingerprint,
): Fault & Pick<UnverifiedTurn, 'run' | 'copies' | 'brief'> {
  const { run, node, sinceMs, copy, byHand, isTakenOver } = rollback;
  const cause = describeUnfinishedRollback(rollback);
  const fault = { cause, run, sinceMs, copies: [copy] };
  if (isTakenOver !== true) {
    const command = `proxroll rollback ${vmid}`;
    const advice = [{ text: 'the next run finishes it. To do that now, run', command }, { text: 'or finish it by hand' }, ...byHand];
    return { ...fault, advice, brief: { headline: cause, wasFoundDown: true, failedRollback: 'unknown' } };
  }
  const { nextConfig } = getRestorePaths({ kind, vmid, node });
  const advice = [
    { text: 'compare it with its complete configuration', command: `cat ${posixQuote(nextConfig)}` },
    { text: 'and if it is right as it is, run', command: `proxroll updates ${vmid} --accept` },
    { text: 'otherwise shut it down, and give it that configuration. What it has written since stays on the disks that it has now' },
    ...byHand,
  ];
  return { ...fault, advice, brief: { headline: cause, failedRollback: 'unknown' } };
}
