/** The facts that proxroll remembers about a node, guest or other machine. `open-problems.ts` derives its problems from them. */
import { applicationRecordSchema } from '../applications/application-record.ts';
import { z } from 'zod';
import { guestCopySchema } from './guest-copy.ts';
import { guestFingerprintSchema } from './guest-fingerprint.ts';
import { harmfulUpdateSchema } from './harmful-update.ts';
import { faultSchema, unfinishedWorkSchema, unverifiedTurnSchema, type UnfinishedWork, type UnverifiedTurn } from './turn-facts.ts';
import { failedDrainSchema } from './failed-drain.ts';
import { ignoredShutdownSchema } from './ignored-shutdown.ts';
import { unfinishedRollbackSchema } from './unfinished-rollback.ts';
import { type MachineRef, type GuestIdentities, toNamedGuestIdentity } from '../guests/guest-identities.ts';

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
 * - `overdue`: a security fix should be in use by now, and none of the above says why it is not. No record holds this kind.
 * - `receiver`: a notification receiver has failed for a day. No record holds this kind either.
 */
export const problemKinds = [
  'damage',
  'worse',
  'failure',
  'doubt',
  'unpatched',
  'possibly-worse',
  'repository',
  'copy',
  'overdue',
  'receiver',
] as const;
export type ProblemKind = (typeof problemKinds)[number];

export const patchDatesSchema = z.object({
  stage: z.string(),
  failed: z.boolean(),
  patchedAtMs: z.number().optional(),
  /** The end of the first turn in which the `update` command did not succeed, unless it has succeeded since. */
  updatePendingSinceMs: z.number().optional(),
});

export const machineRecordSchema = z.object({
  /** The name in plans and journals, such as `pve2` or `ct 110 (dns)`. */
  title: z.string(),
  guest: guestFingerprintSchema.optional(),
  /** True if the guest was destroyed. Its VMID and its title may belong to another guest by now. */
  isGone: z.literal(true).optional(),
  /** True if the record is not a machine's, but that of a hook whose "after" command has failed. */
  isHook: z.literal(true).optional(),
  /** The last turn that was not skipped. */
  lastTurn: z.object({ run: z.string(), atMs: z.number(), result: z.enum(turnResults) }).optional(),
  /** The turn whose services the next refresh checks once more. Its copy waits for that after a repair, or once a refresh has missed it. */
  recheck: unverifiedTurnSchema
    .pick({ run: true, title: true, copies: true })
    .extend({
      atMs: z.number(),
      holdsCopy: z.literal(true).optional(),
      /** Describes the update that a later start has put to use. The check is then that update's verification. */
      unusedUpdate: z.string().optional(),
    })
    .optional(),
  /** When a run last started the stopped container for its updates, and when one did that was not limited to security fixes. */
  lastStart: z.object({ atMs: z.number(), forAllUpdatesAtMs: z.number().optional() }).optional(),
  /** It is missing for a node. */
  patchDates: patchDatesSchema.optional(),
  /** The unfinished runs whose turn the record already includes, each with the number of its copy checks at that time. */
  includedTurns: z.record(z.string(), z.number()).optional(),
  unverified: z.array(unverifiedTurnSchema).readonly().optional(),
  unfinished: z.array(unfinishedWorkSchema).readonly().optional(),
  /** What the last refresh has seen of a node on a new kernel. */
  worsening: faultSchema.extend({ holdsKernel: z.boolean() }).optional(),
  unfinishedRollback: unfinishedRollbackSchema.optional(),
  failedDrain: failedDrainSchema.optional(),
  ignoredShutdown: ignoredShutdownSchema.optional(),
  /** Set while "Start at boot" is off because a run has ended without restoring it. */
  autostartOff: faultSchema.optional(),
  repositoryFault: faultSchema
    .extend({
      /** What the package manager has reported. */
      refreshError: z.string().optional(),
    })
    .optional(),
  /** Set while the machine reaches none of its repositories. */
  outage: faultSchema.optional(),
  harmfulUpdate: harmfulUpdateSchema.optional(),
  applications: z.array(applicationRecordSchema).readonly().optional(),
  /** What turns have installed since the machine has needed a restart; see `unused-updates.ts`. */
  versionsAwaitingRestart: z
    .array(z.object({ name: z.string(), to: z.string(), run: z.string().optional() }))
    .readonly()
    .optional(),
  /** When the guest last went back to one of proxroll's snapshots in Proxmox VE, and the latest runs that were undone that way. */
  outsideRollback: z.object({ atMs: z.number(), runs: z.array(z.string()).readonly() }).optional(),
  /** What a rollback has not repaired, and whether it showed in a turn that restarted the guest. */
  unrelatedDamage: z.object({ items: z.array(z.string()).readonly(), followsRestart: z.boolean() }).optional(),
  /** The repositories that the last refresh could not use. */
  brokenRepositories: z.array(z.string()).readonly().optional(),
  /**
   * The schedule whose skip a refresh has ended, until one of its runs finds no fault. If the skip returns before that, a refresh cannot
   * see its cause, such as a machine that is off every night, so only a run may end it.
   */
  unconfirmedSchedule: z.string().optional(),
  /** The copy from before the first upgrade whose restart is still to come. */
  copyBeforeRestart: z.string().optional(),
  copies: z.array(guestCopySchema).readonly().optional(),
  /** A journal from before this time could not be read, so the record proves nothing about that period. */
  gapAtMs: z.number().optional(),
});

export type MachineRecord = Readonly<z.infer<typeof machineRecordSchema>>;

export function getRecordMachine({ title, guest }: MachineRecord): MachineRef {
  return { machine: title, vmid: guest?.vmid, name: guest?.name };
}

export function identifyRecordedGuests(records: readonly MachineRecord[]): GuestIdentities {
  return { identities: records.flatMap(({ guest }) => (guest ? toNamedGuestIdentity({ ...guest, name: guest.name ?? '' }) : [])) };
}

export function findMachineRecord(records: readonly MachineRecord[], title: string): MachineRecord | undefined {
  return records.find((record) => record.title === title && record.isGone !== true);
}

/** Lists the turns whose baseline the machine has yet to pass, oldest first. */
export function listUnpassedTurns(record: MachineRecord | undefined): readonly UnverifiedTurn[] {
  return record?.unverified?.filter(({ verdict }) => verdict !== 'passed') ?? [];
}

export function findDamagingTurn(record: MachineRecord | undefined): UnverifiedTurn | undefined {
  return listUnpassedTurns(record).find(({ verdict }) => verdict !== 'doubtful');
}

export function isWorsening(kind: ProblemKind): boolean {
  return kind === 'worse' || kind === 'possibly-worse';
}

/** Such a guest has no complete configuration, so nobody can accept it as it is. */
function awaitsEndOfRestore({ unfinishedRollback }: MachineRecord): boolean {
  return unfinishedRollback?.restore !== undefined && unfinishedRollback.isTakenOver !== true;
}

export function hasAcceptableProblem(record: MachineRecord): boolean {
  if (awaitsEndOfRestore(record)) return false;
  return (
    record.unfinishedRollback?.isTakenOver === true ||
    listUnpassedTurns(record).length > 0 ||
    record.autostartOff !== undefined ||
    record.ignoredShutdown?.outage !== undefined ||
    record.unfinished?.some((work) => isAcceptableWork(work, record)) === true
  );
}

/** Only the administrator knows that a hook's command has been run by hand. */
function isAcceptableWork({ isUnwatched }: UnfinishedWork, { isHook }: MachineRecord): boolean {
  return isUnwatched === true || isHook === true;
}

/** A person gives up the machine's earlier states, and with them its copies. Work that a run will try again stays due. */
export function acceptMachine(record: MachineRecord): MachineRecord {
  if (awaitsEndOfRestore(record)) return record;
  return {
    ...record,
    recheck: undefined,
    ...(record.unfinishedRollback && { unfinishedRollback: undefined }),
    ...(record.autostartOff && { autostartOff: undefined }),
    ...(record.ignoredShutdown?.outage && { ignoredShutdown: undefined }),
    unverified: record.unverified?.map((turn) => ({ ...turn, verdict: 'passed' })),
    unfinished: record.unfinished?.flatMap((work) => (isAcceptableWork(work, record) ? [] : { ...work, copies: [] })),
  };
}
