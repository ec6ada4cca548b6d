/** Reads from the run's journal the facts that decide whether a guest may be rolled back, and turns a refused rollback into a message. */
import { isRolledBackToSnapshot, isStepOfKind } from '../../../engine/turns/turn-progress.ts';
import { getPlannedSettings } from '../../../engine/context/planned-settings.ts';
import {
  allowsAutomaticRollback,
  decideRollback,
  maxAutoRollbackSnapshotAgeMs,
  type RollbackDecision,
  type RollbackRefusal,
} from '../../../gates/rollback/automatic-guest-rollback.ts';
import { formatDuration } from '../../../model/text/format.ts';
import { formatZonedDateTime } from '../../../model/time/time-zone.ts';
import { getGuestCliTool } from '../../../model/guests/guest.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { formatRevertCommand } from '../../../model/run/temporary-change.ts';
import { getStepKindWithoutStage, type MachineStep } from '../../../model/plan/step.ts';
import { measureAge, type Age } from '../../../model/time/age.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getRestartStatus } from '../../../engine/turns/machine-changes.ts';
import { findUnrecoveredGuest } from '../../../engine/health/baselines.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { findGuestChange, findUnfinishedRollback } from '../../pve/guest-decisions/guest-state.ts';
import { isSnapshotBeforeUpdate } from '../clients/guest-snapshots.ts';
import { getRecordedLists } from '../health/recorded-baseline.ts';
import { getConfiguredServiceChecks } from '../health/service-probes.ts';
import { isCommandOnlyPlan } from '../../../model/plan/command-only.ts';
import { getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { formatDeleteSnapshotCommand, getRollbackSnapshotName } from '../snapshots/snapshot-steps.ts';
import { findLastLockWait } from '../guest-tasks/guest-lock.ts';
import type { Cause } from '../../../model/run/cause.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';
import { getRequestedSaveLimitMs, maxAutomaticSaveMs, type SaveGap } from '../../../gates/rollback/save-before-rollback.ts';
import { maxRollbackRequestAgeMs } from '../../../gates/rollback/requested-guest-rollback.ts';
import { getRollbackLimits } from './own-entry.ts';
import { describeRollbackLimit } from '../../../model/plan/rollback-limits.ts';
import { getTurnSnapshotName } from '../machine/snapshot-name.ts';
import type { MachineStepName } from '../../../model/plan/machine-steps.ts';
import { listVolumeSharers, type VolumeSharer } from '../../../model/guests/shared-volumes.ts';
import { findGuest } from '../storage/read-pools.ts';
import { adviseOnFailedSave, formatGuestRollbackCommand, toGuestRollbackRequest } from '../../../model/run/guest-rollback.ts';
import { isBackupName } from '../../../model/records/rollback-snapshots.ts';
import { findMachinePlan } from '../../../engine/turns/turn-updates.ts';
import { findSavedState } from '../saved-state/retrieval-advice.ts';

/**
 * Returns the age of the guest's snapshot. The age is measured from the first attempt of the snapshot step, because that attempt may have
 * created the snapshot before it was interrupted. The time for which the stopped guest was being saved does not count.
 */
function getSnapshotAge(step: MachineStep, context: RunContext): Age | undefined {
  const atMs = getSnapshotTimeMs(step, context);
  if (atMs === undefined) return undefined;
  const age = measureAge(readTimeline(context), atMs);
  const saving = context.state().steps.get(getSiblingStepId(step, 'save-state'));
  return saving?.status === 'done' ? { ...age, ms: age.ms - Math.min(saving.tookMs, maxAutomaticSaveMs) } : age;
}

function getSnapshotTimeMs(step: MachineStep, context: RunContext): number | undefined {
  const taken = context.state().steps.get(getSiblingStepId(step, 'snapshot'));
  return taken?.status === 'done' ? (taken.firstAtMs ?? taken.startedAtMs) : context.state().guestRollback?.snapshotAtMs;
}

/** Returns the best estimate of the snapshot's age, which is good enough for timing but not for allowing a rollback. */
export function getSnapshotAgeMs(step: MachineStep, context: RunContext): number | undefined {
  return getSnapshotAge(step, context)?.ms;
}

/** Returns the time after which the snapshot is too old for an automatic rollback, or a person's request has expired. */
export function getRollbackTimeLeftMs(step: MachineStep, context: RunContext): number {
  const { guestRollback, beganAtMs } = context.state();
  if (guestRollback !== undefined)
    return maxRollbackRequestAgeMs + getTimeSpentSavingMs(step, context) - measureAge(readTimeline(context), beganAtMs).ms;
  return maxAutoRollbackSnapshotAgeMs - (getSnapshotAgeMs(step, context) ?? 0);
}

/** A request does not expire during its save, which may take hours. An interruption of the save counts only up to the save's limit. */
function getTimeSpentSavingMs(step: MachineStep, context: RunContext): number {
  const saving = context.state().steps.get(getSiblingStepId(step, 'save-state'));
  if (saving?.status !== 'done') return 0;
  const spentMs = saving.endedAtMs - (saving.firstAtMs ?? saving.startedAtMs);
  return Math.min(Math.max(0, spentMs), getRequestedSaveLimitMs(context.runtime.config));
}

/** The time that is reserved for shutting a guest down before its rollback. */
const rollbackMarginMs = 6 * 60_000;

/** Returns true if the guest could be rolled back now, but not after any more waiting. */
export function isLastChanceForRollback(step: MachineStep, context: RunContext): boolean {
  if (context.state().steps.has(getSiblingStepId(step, 'roll-back')) || getRollbackTimeLeftMs(step, context) > rollbackMarginMs)
    return false;
  return decideGuestRollback(step, context, { isCausedByUpgrade: true }).allowed;
}

export function decideGuestRollback(
  step: MachineStep,
  context: RunContext,
  cause: { readonly isCausedByUpgrade: boolean },
): RollbackDecision {
  // What a guest has lost in its node's turn, such as a device, may be none of its own update's doing.
  const lostAtMs = findUnrecoveredGuest(step.machine, context.state())?.atMs ?? -Infinity;
  return decideRollback({
    isCausedByUpgrade: cause.isCausedByUpgrade && (getSnapshotTimeMs(step, context) ?? Infinity) >= lostAtMs,
    setting: getPlannedSettings(step, context).snapshot,
    isLeftToOwner: describeRollbackLimit(getRollbackLimits(step, context)) !== undefined,
    isLockedOut: findMachinePlan(step.machine, context.state())?.isRollbackLockedOut === true,
    lacksChecks: lacksRequiredChecks(step, context),
    isSnapshotOfThisRun: getRollbackSnapshotName(step, context) === getTurnSnapshotName(step, context),
    snapshotAge: getSnapshotAge(step, context),
  });
}

/** With `upgrade: command`, a rollback needs a check that has passed before the command. */
function lacksRequiredChecks(step: MachineStep, context: RunContext): boolean {
  const machinePlan = context.state().plan?.machines?.find(({ machine }) => machine === step.machine);
  if (machinePlan === undefined || !isCommandOnlyPlan(machinePlan)) return false;
  const passed = getRecordedLists(step, context)['answers'] ?? [];
  return !getConfiguredServiceChecks(step, context).some(({ name }) => passed.includes(name));
}

const refusalTexts: Readonly<Record<Exclude<RollbackRefusal, 'left-to-owner'>, string>> = {
  'not-enabled': 'snapshot: true is not set for this guest',
  'locked-out': 'somebody would have to unlock the guest after a rollback, or start something in it by hand',
  'no-checks': 'with upgrade: command, a rollback needs checks that passed before the update',
  'foreign-snapshot': 'the snapshot is from an earlier run, so a rollback would discard everything written since then',
  'other-cause': 'the upgrade did not cause the failure',
  'age-unknown': 'the age of the snapshot is uncertain, so a rollback might go back too far',
  'too-old': `a rollback would go back more than ${formatDuration(maxAutoRollbackSnapshotAgeMs)}`,
};

/**
 * Checks that a planned rollback is still allowed. Every rollback step repeats this check, because the run may have been interrupted since
 * the previous step. Whether the upgrade caused the failure is not checked again, because that was decided when the rollback was planned.
 *
 * @throws PauseError
 */
export function assertRollbackAllowed(step: MachineStep, context: RunContext): void {
  if (context.state().guestRollback !== undefined) {
    if (getRollbackTimeLeftMs(step, context) > 0) return;
    throw createRollbackRefusal(
      step,
      `it was asked for more than ${formatDuration(maxRollbackRequestAgeMs)} ago`,
      context,
      'ask for it again',
    );
  }
  const decision = decideGuestRollback(step, context, { isCausedByUpgrade: true });
  if (decision.allowed) return;
  const why = decision.reason === 'left-to-owner' ? describeRollbackLimit(getRollbackLimits(step, context)) : refusalTexts[decision.reason];
  throw createRollbackRefusal(step, why ?? '', context);
}

/** A person may take back what proxroll must not take back by itself. */
export function adviseRequestedRollback(step: MachineStep, context: RunContext): RichText {
  const snapshot = getRollbackSnapshotName(step, context);
  const { guestRollback } = context.state();
  if (guestRollback !== undefined) return rich`to try again: ${formatGuestRollbackCommand(toGuestRollbackRequest(guestRollback))}`;
  if (step.guest === undefined || snapshot === undefined) return 'repair the guest';
  return rich`to save its present state and go back to its snapshot: ${formatGuestRollbackCommand({ guest: `${step.guest.vmid}`, snapshot })}`;
}

/** The refusal of the gate in `gates/rollback/save-before-rollback.ts`. */
export function createUnsavedRefusal(step: MachineStep, { why, remedy, isBinding }: SaveGap, context: RunContext): PauseError {
  const [snapshot, atMs] = [getRollbackSnapshotName(step, context), getSnapshotTimeMs(step, context)];
  if (step.guest === undefined || snapshot === undefined || atMs === undefined) return createRollbackRefusal(step, why, context);
  const { guestRollback } = context.state();
  const request = guestRollback === undefined ? { guest: `${step.guest.vmid}`, snapshot } : toGuestRollbackRequest(guestRollback);
  const advice =
    isBinding === true ? rich`${remedy ?? ''}, then: ${formatGuestRollbackCommand(request)}` : adviseOnFailedSave(request, atMs, remedy);
  return createRollbackRefusal(step, why, context, advice);
}

export function createRollbackRefusal(
  step: MachineStep,
  evidence: string,
  context: RunContext,
  advice: RichText = adviseRequestedRollback(step, context),
): PauseError {
  const change = step.guest && findGuestChange(context.state(), step.guest.vmid);
  if (change?.kind === 'guest-stopped' && change.rollbackTo !== undefined)
    return new PauseError('check.blocked', {
      headline: `the interrupted rollback of ${step.machine} was not repeated, and only some of its disks may have been rolled back`,
      evidence,
      advice: formatRevertCommand(change),
    });
  return new PauseError('check.blocked', {
    headline: `${step.machine} was not rolled back${context.state().guestRollback === undefined ? ' automatically' : ''}`,
    evidence,
    advice,
  });
}

/**
 * Describes the snapshot that is kept after patching a guest has failed. The text gives the snapshot's time and the commands for rolling
 * back to it and for deleting it.
 */
export function describeKeptGuestSnapshot(step: MachineStep, context: RunContext): readonly Cause[] {
  const name = findKeptSnapshot(step, context);
  // The guest has no known node if it was deleted while the run was paused.
  if (context.hosts.get(step.machine).through === undefined) return [];
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  if (getStepKindWithoutStage(step.kind) === 'drop-snapshot') {
    const own = getTurnSnapshotName(step, context);
    const unlock = cmd`${getGuestCliTool(guest.kind)} unlock ${guest.vmid}`;
    return [
      {
        code: 'copy.kept',
        copy: own,
        headline: `snapshot ${own} may remain`,
        advice: rich`once no task is running for the guest, run on ${hostShell.host.name}: ${formatDeleteSnapshotCommand(guest, own)}`,
      },
      {
        code: 'copy.kept',
        copy: own,
        headline: '',
        advice: rich`if that snapshot has left the guest locked: ${unlock}; ${cmd`${formatDeleteSnapshotCommand(guest, own)} --force`}`,
      },
    ];
  }
  if (name === undefined) return [];
  const kept: Cause = { code: 'copy.kept', copy: name, headline: `snapshot ${name} was kept` };
  const isSaveBase = findSavedState(step.machine, context.state())?.zfs !== undefined;
  const isUnfinished = findUnfinishedRollback(context.state(), guest.vmid) !== undefined;
  if (isSaveBase && (isUnfinished || isRolledBackToSnapshot(step, context.state()))) return [];
  if (isUnfinished)
    return [{ ...kept, advice: rich`once the rollback is complete, delete it: ${formatDeleteSnapshotCommand(guest, name)}` }];
  if (isRolledBackToSnapshot(step, context.state()))
    return [{ ...kept, advice: rich`when you no longer need it, delete it: ${formatDeleteSnapshotCommand(guest, name)}` }];
  return [
    {
      ...kept,
      ...(name === getTurnSnapshotName(step, context)
        ? omitUndefined({ evidence: describeOwnersChoice(step, context) ?? describeAge(step, context) })
        : { headline: `${kept.headline} (from an earlier run)` }),
      advice: rich`to save its present state and go back to${formatSnapshotTime(step, name, context) || ' that snapshot'}: ${formatGuestRollbackCommand({ guest: `${guest.vmid}`, snapshot: name })}`,
    },
    ...(isSaveBase ? [] : [{ ...kept, headline: '', advice: rich`to delete the snapshot: ${formatDeleteSnapshotCommand(guest, name)}` }]),
  ];
}

function findKeptSnapshot(step: MachineStep, context: RunContext): string | undefined {
  const name = getRollbackSnapshotName(step, context) ?? findSnapshotOfEarlierRun(step, context);
  return name === undefined || isBackupName(name) ? undefined : name;
}

/** Like `describeKeptGuestSnapshot`, with the reason why the rollback is the owner's. */
export function listKeptSnapshotNotes(step: MachineStep, context: RunContext): readonly Cause[] {
  return [...listRollbackLimitNotes(step, context), ...describeKeptGuestSnapshot(step, context)];
}

function listStepSharers(step: MachineStep, context: RunContext): readonly VolumeSharer[] {
  const guest = findGuest(context.getClusterState(), step.guest?.vmid);
  return guest === undefined ? [] : listVolumeSharers(guest, context.getClusterState());
}

/** Says why a guest that has its copy was not rolled back as its setting asks. A backup is never restored unasked, so only its data is named. */
function listRollbackLimitNotes(step: MachineStep, context: RunContext): readonly Cause[] {
  const getStatus = (name: MachineStepName) => context.state().steps.get(getSiblingStepId(step, name))?.status;
  if (isStepOfKind(step, 'drop-snapshot', 'drop-backup') || getStatus('roll-back') !== undefined || getStatus('drop-snapshot') === 'done')
    return [];
  if (
    ![getStatus('snapshot'), getStatus('vzdump')].includes('done') ||
    !allowsAutomaticRollback(getPlannedSettings(step, context).snapshot)
  )
    return [];
  // A backup is never restored unasked, so only the other guests that its restore would affect are news.
  const limit = describeRollbackLimit(
    getStatus('snapshot') === 'done' ? getRollbackLimits(step, context) : { volumeSharers: listStepSharers(step, context) },
  );
  return limit === undefined ? [] : [{ code: 'rollback.withheld', headline: `its rollback is left to you, because ${limit}` }];
}

/** A guest that fails at a restart which an earlier run has left may be broken by the upgrade of that run. */
function findSnapshotOfEarlierRun({ machine, guest }: MachineStep, context: RunContext): string | undefined {
  if (getRestartStatus(machine, context.state()) === 'waiting') return undefined;
  const config = valueOrDefault(context.getClusterState().guests, []).find(({ vmid }) => vmid === guest?.vmid)?.config;
  return config?.known === true ? config.value.snapshots?.filter(isSnapshotBeforeUpdate).at(-1) : undefined;
}

/** This is worded before the save. The saved state has a note of its own. */
export function describeDiscardedWrites(step: MachineStep, context: RunContext): string {
  return `what was written between${formatSnapshotTime(step, getTimedSnapshotName(step, context), context) || ' the snapshot'} and the rollback is no longer in the guest`;
}

/** The journal has the time of this snapshot only. */
function getTimedSnapshotName(step: MachineStep, context: RunContext): string {
  return context.state().guestRollback?.snapshot ?? getTurnSnapshotName(step, context);
}

function formatSnapshotTime(step: MachineStep, name: string, context: RunContext): string {
  const atMs = name === getTimedSnapshotName(step, context) ? getSnapshotTimeMs(step, context) : undefined;
  return atMs === undefined ? '' : ` ${formatZonedDateTime(atMs)}`;
}

function describeOwnersChoice(step: MachineStep, context: RunContext): string | undefined {
  return getPlannedSettings(step, context).snapshot === 'keep' ? 'snapshot: keep leaves the rollback to you' : undefined;
}

/** The text may be read days later, so it gives an age only as the reason why the guest was not rolled back. */
function describeAge(step: MachineStep, context: RunContext): string | undefined {
  const { ms, isCertain } = getSnapshotAge(step, context) ?? { ms: 0, isCertain: false };
  if (!isCertain) return `probably ${formatDuration(ms)} old, which is too uncertain for an automatic rollback`;
  if (ms <= maxAutoRollbackSnapshotAgeMs) return undefined;
  const lock = findLastLockWait(step, context)?.lock;
  return `${formatDuration(ms)} old${lock === undefined ? '' : ` after waiting for the guest's ${lock} lock`}, too old for an automatic rollback`;
}
