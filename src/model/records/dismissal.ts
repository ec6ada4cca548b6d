/**
 * A person's decision to hear no more of what is wrong with a machine. It only quietens messages, and no gate reads it.
 *
 * A dismissal names one cause by an id, so whatever has another id is still reported. The id of a fault includes when it began, so a fault
 * that returns is new. The id of a missing fix names what keeps the fix away, so further fixes behind the same obstacle are not new.
 */
import { z } from 'zod';
import { posixQuoteAll } from '../text/posix-quote.ts';
import { guestFingerprintSchema } from './guest-fingerprint.ts';
import type { Fault, UnfinishedWork, UnverifiedTurn } from './turn-facts.ts';
import type { MachineRecord, ProblemKind } from './machine-record.ts';
import { type MachineRef, getMachineKey } from '../guests/guest-identities.ts';

const dismissalNoteSchema = z.object({
  by: z.string().optional(),
  reason: z.string().optional(),
  atMs: z.number(),
  untilMs: z.number().optional(),
});
export type DismissalNote = Readonly<z.infer<typeof dismissalNoteSchema>>;

export const dismissalSchema = z.object({
  machine: z.string(),
  vmid: z.number().optional(),
  fingerprint: guestFingerprintSchema.optional(),
  causeId: z.string(),
  /** What was wrong, for the report of an audit. */
  summary: z.string(),
  note: dismissalNoteSchema,
  /** When a refresh last found the cause. */
  seenAtMs: z.number(),
});
export type Dismissal = Readonly<z.infer<typeof dismissalSchema>>;

export const dismissalRecordSchema = dismissalSchema
  .pick({ machine: true, vmid: true, summary: true, note: true })
  .extend({ endedAtMs: z.number().optional() });
/** A present or past dismissal, as the report of an audit shows it. */
export type DismissalRecord = Readonly<z.infer<typeof dismissalRecordSchema>>;

export function formatDismissCommand(machines: readonly MachineRef[]): string {
  return posixQuoteAll(['proxroll', 'dismiss', ...new Set(machines.map(getMachineKey))]);
}

type AnyFault = Fault & Partial<UnverifiedTurn> & Pick<UnfinishedWork, 'obstacle' | 'isRefreshFailure'>;

/** Each turn that does damage, each rollback and each broken repository is a cause of its own. A failure that only repeats is not. */
export function listFaultCauseIds(kind: ProblemKind, fault: AnyFault, record: MachineRecord): readonly string[] {
  // An upgrade that fails every night adds such a turn each time. Confirmed damage gets another id.
  if (fault.verdict === 'unknown') return [`${kind}/unconfirmed`];
  const details = kind === 'repository' ? (record.brokenRepositories ?? ['']) : [identifyFault(fault)];
  return details.map((detail) => `${kind}/${fault.sinceMs}/${detail}`);
}

function identifyFault({ code = '', blocker = code, brief, obstacle, isRefreshFailure, faultyPool }: AnyFault): string {
  if (isRefreshFailure === true) return 'package-lists';
  if (obstacle !== undefined) return obstacle.checks.join();
  return [blocker, faultyPool, brief?.rollback?.toMs].filter((part) => part !== undefined).join('/');
}

/**
 * Only a person can say that a doubtful update is fine. That ends the doubt and frees its copy, unless the machine is also damaged.
 *
 * @param verdict - `doubtful` takes the decision back.
 */
export function settleDoubts(record: MachineRecord, causeIds: readonly string[], verdict: 'passed' | 'doubtful'): MachineRecord {
  const { unverified } = record;
  if (unverified === undefined) return record;
  if (verdict === 'passed' && unverified.some((turn) => turn.verdict === 'broken' || turn.verdict === 'unknown')) return record;
  const isNamed = (turn: UnverifiedTurn): boolean => listFaultCauseIds('doubt', turn, record).some((id) => causeIds.includes(id));
  return { ...record, unverified: unverified.map((turn) => (isNamed(turn) ? { ...turn, verdict } : turn)) };
}
