/** What a turn has left on a machine. These facts are stored when the turn ends, and only evidence or a person ends them. */
import { z } from 'zod';

export const adviceSchema = z.array(z.object({ text: z.string(), command: z.string().optional() })).readonly();

/** The cause and the advice are only ever shown. `code` and `blocker` are those of the turn's first `Cause`. */
export const faultSchema = z.object({
  code: z.string().optional(),
  blocker: z.string().optional(),
  cause: z.string(),
  advice: adviceSchema,
  sinceMs: z.number(),
});
export type Fault = Readonly<z.infer<typeof faultSchema>>;

/** The parts of the `evidence` beside it. Without them, the evidence counts as one symptom. */
const symptomsSchema = z.array(z.string()).readonly().optional();

/** `started` means that the guest was seen to run again, and `started-unchanged` that it is also known to have kept its data. */
const failedRollbackSchema = z.enum(['started-unchanged', 'started', 'unknown']);
export type FailedRollbackOutcome = z.infer<typeof failedRollbackSchema>;

const turnBriefSchema = z.object({
  /** The turn's first cause. */
  headline: z.string(),
  evidence: z.string().optional(),
  symptoms: symptomsSchema,
  /** What has kept a node from its reboot. */
  rebootObstacle: z.string().optional(),
  /** The guests that did not leave that node. */
  stuckVmids: z.array(z.number()).readonly().optional(),
  /** A later failure that the advice is about, such as that of the rollback. */
  setback: z.string().optional(),
  /** Says that the rollback was left to the owner, and why. */
  rollbackLimit: z.string().optional(),
  /** True if any of its causes is that the machine has stopped, has not come back or has failed its verification. */
  wasFoundDown: z.literal(true).optional(),
  /** True if the turn has failed before its first change. */
  isUnchanged: z.literal(true).optional(),
  /** True if the machine has kept a failed update, and has then passed its verification. */
  wasVerified: z.literal(true).optional(),
  /** True if the turn has shown that the update was not the cause. */
  isUpdateCleared: z.literal(true).optional(),
  /** An earlier update that had never run before the start that failed, and whether the turn's copy is from before it. */
  unusedUpdate: z.object({ description: z.string(), hasCopy: z.boolean() }).optional(),
  /** The applications that are to blame. Without a known version, no run can tell when another attempt is worth its risk. */
  application: z.object({ name: z.string(), reason: z.string().optional(), isVersionKnown: z.boolean() }).optional(),
  /** True if nothing has failed, but a person has taken the update back. */
  isTakenBack: z.literal(true).optional(),
  /** Names or counts those updates, if a security fix is among them. */
  takenBackSet: z.string().optional(),
  /** Set if the turn is a rollback that a person has asked for, and that has failed. */
  failedRollback: failedRollbackSchema.optional(),
  /** The period whose writes a rollback has discarded, and the updates that it has taken back. */
  rollback: z
    .object({ fromMs: z.number(), toMs: z.number(), updateCount: z.number(), hasSecurityFix: z.literal(true).optional() })
    .optional(),
});
export type TurnBrief = Readonly<z.infer<typeof turnBriefSchema>>;

const turnFaultSchema = faultSchema.extend({
  /** The parts of `cause` as data, so whatever replaces that must drop this. */
  brief: turnBriefSchema.optional(),
  run: z.string(),
  /** The snapshots and backups from before the turn, oldest first. */
  copies: z.array(z.string()).readonly(),
  /** True while the machine is excluded from patching. */
  isUnwatched: z.boolean().optional(),
  /** The full or unhealthy storage that is the cause, as `NODE/STORAGE`. */
  faultyPool: z.string().optional(),
});

/** A turn after which the machine did not pass its baseline. The run's journal has that baseline, under the machine's title at that time. */
export const unverifiedTurnSchema = turnFaultSchema.extend({
  title: z.string(),
  /** The latest verdict against that baseline. It is `unknown` if an upgrade has failed, until the machine is inspected. */
  verdict: z.enum(['unknown', 'broken', 'doubtful', 'passed']),
  /** True if the journal was damaged before it showed how the turn ended. */
  isLost: z.literal(true).optional(),
  /** True if the damage showed only after the verification. */
  isLate: z.literal(true).optional(),
  /** True if a person has tried to return the guest to its copy. They may have seen damage that no inspection shows. */
  isRollbackWanted: z.literal(true).optional(),
  /** True if the last inspection has found nothing wrong apart from dpkg's unfinished work. */
  isOnlyHalfInstalled: z.literal(true).optional(),
  /** What a doubtful turn has installed, as `name=version`, if that may be the cause. */
  versions: z.array(z.string()).readonly().optional(),
  evidence: z.string().optional(),
  symptoms: symptomsSchema,
  removedByRun: z.array(z.string()).readonly().optional(),
});
export type UnverifiedTurn = Readonly<z.infer<typeof unverifiedTurnSchema>>;

/** Work that a later turn has to do. Only a device or a certificate, which has no baseline, can be `damaged` here. */
export const unfinishedWorkSchema = turnFaultSchema.extend({
  work: z.enum(['packages', 'command']),
  result: z.enum(['damaged', 'failed', 'skipped']),
  schedule: z.string().optional(),
  /** True if the cause is that the package lists could not be refreshed. */
  isRefreshFailure: z.literal(true).optional(),
  /** True if that refresh has failed at the machine's broken repositories. */
  isRepositoryFault: z.literal(true).optional(),
  /** What the package manager reported then. */
  refreshError: z.string().optional(),
  /** The checks for which the timer has skipped a node, and what they last found. Each refresh repeats them. */
  obstacle: z
    .object({
      checks: z.array(z.string()).readonly(),
      headline: z.string().optional(),
      isGone: z.literal(true).optional(),
      /** True if one of the checks has also stopped the run before. */
      hasRecurred: z.literal(true).optional(),
    })
    .optional(),
});
export type UnfinishedWork = Readonly<z.infer<typeof unfinishedWorkSchema>>;

/** Each refresh checks all of their baselines, so a machine that fails every night keeps only its first turns and the newest. */
const maxUnverifiedTurns = 4;

export function addUnverifiedTurn(earlier: readonly UnverifiedTurn[] = [], turn: UnverifiedTurn): readonly UnverifiedTurn[] {
  return [...earlier.filter(({ run, verdict }) => run !== turn.run && verdict !== 'passed').slice(0, maxUnverifiedTurns - 1), turn];
}

/** A repetition keeps the start and the copies of the first time, because a later copy may already have the fault. */
export function addUnfinishedWork(earlier: readonly UnfinishedWork[] = [], added: UnfinishedWork): readonly UnfinishedWork[] {
  const first = earlier.find(({ work, result }) => work === added.work && result === added.result) ?? added;
  const copies = first.copies.length === 0 ? added.copies : first.copies;
  return [...earlier.filter((other) => other !== first), { ...added, sinceMs: first.sinceMs, copies }];
}
