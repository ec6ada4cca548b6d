/** What proxroll remembers about a node, guest or other machine between runs. */
import { z } from 'zod';
import { guestCopySchema } from './guest-copy.ts';
import { guestFingerprintSchema } from './guest-fingerprint.ts';
import { harmfulUpdateSchema } from './harmful-update.ts';

/**
 * - `work-left`: the machine works, but a restart or other work remains.
 * - `skipped`: nothing was tried.
 * - `failed-unchanged`: a step failed before the first change.
 * - `failed`: the update failed, but the machine was then seen to work.
 * - `rolled-back`: the guest works again after a rollback.
 * - `damaged`: the machine was changed, and is broken or was never verified.
 */
const turnResults = ['verified', 'work-left', 'skipped', 'failed-unchanged', 'failed', 'rolled-back', 'damaged'] as const;
export type TurnResult = (typeof turnResults)[number];

/**
 * The most serious kind comes first.
 *
 * - `damage`: a run has left the machine broken or unverified.
 * - `worse`: a node got worse on a new kernel, which is held back.
 * - `failure`: its last update has failed, but it works.
 * - `doubt`: since its update, something has vanished with no sign of failure, or cannot be read.
 * - `unpatched`: a fault keeps runs from doing all of its work.
 * - `possibly-worse`: a node shows something new on its kernel that does not hold it back.
 * - `repository`: one of its repositories cannot be used.
 * - `copy`: a snapshot or backup that proxroll has made cannot be deleted.
 */
export const problemKinds = ['damage', 'worse', 'failure', 'doubt', 'unpatched', 'possibly-worse', 'repository', 'copy'] as const;
export type ProblemKind = (typeof problemKinds)[number];

const repairStateSchema = z.object({
  /** The first and the newest run that left damage. Their journals hold the baselines, under the title that the machine had then. */
  runs: z.array(z.object({ run: z.string(), title: z.string(), removedByRun: z.array(z.string()).readonly().optional() })).readonly(),
  /** False if an upgrade has failed, and nobody has looked at the machine since. */
  isConfirmed: z.boolean(),
  evidence: z.string().optional(),
});

export type RepairState = Readonly<z.infer<typeof repairStateSchema>>;

const openProblemSchema = z.object({
  kind: z.enum(problemKinds),
  summary: z.string(),
  remedy: z.string().optional(),
  /** The parts of those texts that apply only while a snapshot or backup exists. */
  copyNotes: z
    .array(z.object({ copy: z.string(), text: z.string() }))
    .readonly()
    .optional(),
  sinceMs: z.number(),
  /** The run that the summary comes from. */
  run: z.string().optional(),
  schedule: z.string().optional(),
  /** True if it is about the `update` command, so that a run without that command does not end it. */
  isOfCommand: z.literal(true).optional(),
  /** It is set for a doubt, and for damage that a refresh can see the end of. That of a device or a certificate ends with its next successful turn. */
  repair: repairStateSchema.optional(),
});

export type OpenProblem = Readonly<z.infer<typeof openProblemSchema>>;

export const machineRecordSchema = z.object({
  /** The name in plans and journals, such as `pve2` or `ct 110 (dns)`. */
  title: z.string(),
  guest: guestFingerprintSchema.optional(),
  /** True if the guest was destroyed. Its VMID and its title may belong to another guest by now. */
  isGone: z.literal(true).optional(),
  /** The last turn that was not skipped. */
  lastTurn: z.object({ run: z.string(), atMs: z.number(), result: z.enum(turnResults) }).optional(),
  /** The verified turn whose services the next refresh checks once more. */
  recheck: z.object({ run: z.string(), title: z.string(), atMs: z.number() }).optional(),
  harmfulUpdate: harmfulUpdateSchema.optional(),
  /** What a rollback has not repaired, and whether it showed in a turn that restarted the guest. */
  unrelatedDamage: z.object({ items: z.array(z.string()).readonly(), followsRestart: z.boolean() }).optional(),
  /** The repositories that the last refresh could not use. */
  brokenRepositories: z.array(z.string()).readonly().optional(),
  /**
   * The schedule whose skip a refresh has ended, until one of its runs finds no fault. If the skip returns before that, a refresh cannot
   * see its cause, such as a machine that is off every night, so only a run may end it.
   */
  unconfirmedSchedule: z.string().optional(),
  /** There is at most one problem of each kind. */
  problems: z.array(openProblemSchema).readonly(),
  copies: z.array(guestCopySchema).readonly().optional(),
  /** A journal from before this time could not be read, so the record proves nothing about that period. */
  gapAtMs: z.number().optional(),
});

export type MachineRecord = Readonly<z.infer<typeof machineRecordSchema>>;

export function findMachineRecord(records: readonly MachineRecord[], title: string): MachineRecord | undefined {
  return records.find((record) => record.title === title && record.isGone !== true);
}

export function findProblem(record: MachineRecord | undefined, kind: ProblemKind): OpenProblem | undefined {
  return record?.problems.find((problem) => problem.kind === kind);
}

/** Real damage comes before a doubt. */
export function findPossibleDamage(record: MachineRecord | undefined): OpenProblem | undefined {
  return findProblem(record, 'damage') ?? findProblem(record, 'doubt');
}

export function isWorsening(kind: ProblemKind): boolean {
  return kind === 'worse' || kind === 'possibly-worse';
}

export function hasOpenFailure(record: MachineRecord | undefined): boolean {
  return (findProblem(record, 'damage') ?? findProblem(record, 'failure') ?? findProblem(record, 'doubt')) !== undefined;
}

/** Opens or updates the problem of this kind, or ends it if there are no details. A problem that is already open keeps its start. */
export function setProblem(record: MachineRecord, kind: ProblemKind, details: Omit<OpenProblem, 'kind'> | undefined): MachineRecord {
  const problem = details && { ...details, kind, sinceMs: findProblem(record, kind)?.sinceMs ?? details.sinceMs };
  return { ...record, problems: problemKinds.flatMap((other) => (other === kind ? problem : findProblem(record, other)) ?? []) };
}
