/** Records what a turn has left unverified or unfinished, and ends the unfinished work that it has done. */
import { hasFailedApplication, listBlamedApplications } from './applications.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isSecurityUpdate, type WithheldUpdate } from '../../model/packages/package-set.ts';
import { listLeftOutUpdates, withholdingTexts } from '../../model/rejected-versions/rejection-text.ts';
import { getNoUpgradeSkipReason, isSkippedAsUpToDate } from '../../model/plan/plan.ts';
import { formatMachineRetryCommand } from '../turns/retry-command.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import {
  addUnfinishedWork,
  addUnverifiedTurn,
  type Fault,
  type UnfinishedWork,
  type UnverifiedTurn,
} from '../../model/records/turn-facts.ts';
import { findNodeLimit } from '../../model/run/node-limit.ts';
import { judgeFailedRollback } from '../outcome/turn-result.ts';
import { hasTurnFailed, isUnhealthyAtEnd } from '../outcome/outcome.ts';
import { getEffectiveStepStatus, type RunState, type StepState } from '../journal/run-state.ts';
import { hasDownloadFailed, hasRefreshFailed, type UnpatchedCauses, listUnpatchedCauses } from '../outcome/unpatched-machines.ts';
import { findDoubt, listRemainingWorkNotes } from '../turns/remaining-work.ts';
import { isStepOfKind, isUpgradeStep } from '../turns/turn-progress.ts';
import { findMachinePlan, listSuspectedUpdates } from '../turns/turn-updates.ts';
import { wasRolledBack } from '../turns/machine-changes.ts';
import { getVersionKey } from '../../model/packages/suspect-update.ts';
import { findScheduleOfRun } from '../paused-runs/holding-run.ts';
import { listCopiesBeforeTurn } from './run-copies.ts';
import { buildTurnBrief } from './turn-brief.ts';
import { divideNotes } from './turn-notes.ts';
import { listRemainingCauses } from '../../model/run/event.ts';
import { formatHookRecordTitle, hasHookSucceeded } from '../../model/hooks/hook.ts';
import { formatCause, listCauses, type Cause } from '../../model/run/cause.ts';
import { listSkipCauses } from '../../model/plan/skip-causes.ts';
import { listProblemCauses } from '../../model/health/health.ts';
import { isMachineStep, getStepStageName } from '../../model/plan/step.ts';
import { isIntervention, readStoredPurpose } from '../../model/run/purpose.ts';
import { rich, type RichText } from '../../model/text/rich-text.ts';
import { formatDoubtAdvice } from '../../model/records/open-problems.ts';
import { listCopiesHeldForDamage } from '../../model/copies/held-copies.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';

export function updateFaults(record: MachineRecord, state: RunState): MachineRecord {
  const result = record.lastTurn?.run === state.run ? record.lastTurn.result : undefined;
  // A rollback that a person has asked for is no failure, and does none of the work that is due.
  if (state.guestRollback !== undefined && (result === undefined || result === 'rolled-back')) return record;
  if (result !== undefined && result !== 'verified' && result !== 'work-left') return addFailure(endEarlierSkip(record, state), state);
  if (state.completedMachines?.includes(record.title) === true) return record;
  if (result === undefined && state.phase === 'abandoned') return record;
  const leftOut = state.plan?.skippedMachines.find(({ subject }) => subject === record.title);
  if (leftOut?.isReserved === true || leftOut?.isOnHold === true) return record;
  const skip =
    findFault(record.title, state) ??
    findWaitForOtherMachines(record, state) ??
    findRebootStillLeft(record, state) ??
    findWithheldRestart(record.title, state);
  const unfinished = record.unfinished?.filter(
    (work) =>
      (work.result === 'skipped' && skip !== undefined) ||
      isRestartStillWithheld(work, record.title, state) ||
      !(hasWorkSucceeded(work, record, state) || isReplacedByWait(work, record, state)),
  );
  const { unconfirmedSchedule, ...confirmed } = record;
  if (skip === undefined) return { ...(unconfirmedSchedule === findSchedule(state) ? confirmed : record), unfinished };
  const work = listRemainingWorkNotes(record.title, state).length > 0 ? 'command' : 'packages';
  const { fault } = describeTurn(skip.causes, skip.remedy, record, state);
  const { checks, headline } = findNodeLimit(state, record.title) ?? {};
  const hasRecurred = record.unfinished?.some(
    ({ run, obstacle: last }) => last?.checks.some((check) => checks?.includes(check)) === true && (run !== state.run || last.hasRecurred),
  );
  const obstacle = checks === undefined ? {} : { obstacle: { checks, headline, ...(hasRecurred === true ? { hasRecurred } : {}) } };
  return { ...record, unfinished: addUnfinishedWork(unfinished, { ...fault, ...obstacle, copies: [], work, result: 'skipped' }) };
}

export function updateDoubt(record: MachineRecord, state: RunState): MachineRecord {
  const { title, lastTurn } = record;
  const doubt = findDoubt(title, state);
  if (doubt === undefined || lastTurn?.result === 'damaged') return record;
  const turn = state.nodesDone.find(({ machine }) => machine === title);
  const { fault, advised } = describeTurn(
    turn === undefined || hasTurnFailed(turn) ? [{ code: 'turn.doubtful', headline: doubt.headline }] : listCauses(turn),
    doubt.advice,
    record,
    state,
  );
  const plan = findMachinePlan(title, state);
  const isBlameless = plan === undefined || fault.faultyPool !== undefined || wasRolledBack(title, state);
  const suspects = isBlameless ? {} : { versions: listSuspectedUpdates(plan, state).map(getVersionKey) };
  return { ...advised, unverified: addUnverifiedTurn(record.unverified, { ...fault, ...suspects, title, verdict: 'doubtful' }) };
}

/**
 * A person's rollback that has failed leaves a doubt, which holds the snapshot for another attempt. If an earlier problem holds it already,
 * that problem stays, and names the failure.
 */
export function updateFailedRollback(record: MachineRecord, state: RunState): MachineRecord {
  const [{ title }, { guestRollback: rollback }] = [record, state];
  if (rollback === undefined || judgeFailedRollback(title, state) === undefined) return record;
  if (record.unverified?.some(({ run }) => run === state.run) === true) return record;
  const { fault, advised } = describeTurn(listFailureNotes(title, state), undefined, record, state);
  const isEarlierAttempt = ({ isRollbackWanted, copies }: UnverifiedTurn): boolean =>
    isRollbackWanted === true && copies.includes(rollback.snapshot);
  const others = record.unverified?.filter((turn) => !isEarlierAttempt(turn));
  if (listCopiesHeldForDamage({ ...record, unverified: others }).some(({ name }) => name === rollback.snapshot))
    return { ...record, unverified: others?.map((turn) => (turn.copies.includes(rollback.snapshot) ? withSetback(turn, fault) : turn)) };
  const advice = [...fault.advice, ...toAdviceSteps(formatDoubtAdvice(`${rollback.guest.vmid}`))];
  const doubt = { ...fault, title, advice, copies: [rollback.snapshot] };
  return { ...advised, unverified: addUnverifiedTurn(others, { ...doubt, verdict: 'doubtful', isRollbackWanted: true }) };
}

/** The advice of the failed rollback comes first, because repeating it unchanged would fail again. */
function withSetback(turn: UnverifiedTurn, { cause, advice }: Fault): UnverifiedTurn {
  if (turn.brief === undefined) return turn;
  const earlier = turn.advice.filter((step) => !advice.some(({ text, command }) => text === step.text && command === step.command));
  return { ...turn, brief: { ...turn.brief, setback: `its rollback has failed: ${cause}` }, advice: [...advice, ...earlier] };
}

function findFault(title: string, state: RunState): UnpatchedCauses | undefined {
  if (isIntervention(readStoredPurpose(state))) return undefined;
  const skippedMachines = state.plan?.skippedMachines.filter(({ subject }) => subject === title) ?? [];
  const own = {
    ...state,
    ...(state.plan && { plan: { ...state.plan, skippedMachines } }),
    // The turn of a node may have given a guest the restart that it needed.
    nodesDone: state.nodesDone.filter(({ machine, stage }) => machine === title || stage === undefined),
  };
  return listUnpatchedCauses(own).find(({ subject, preventsSuccess }) => subject === title && preventsSuccess);
}

/** An update that waits for other machines keeps this one's problem open. A security fix also opens one. */
function findWaitForOtherMachines(record: MachineRecord, state: RunState): Pick<UnpatchedCauses, 'causes' | 'remedy'> | undefined {
  const withheld = findUpdatesFailedElsewhere(record.title, state);
  const wasSkipped = record.unfinished?.some(({ result }) => result === 'skipped') === true;
  if (withheld === undefined || (!wasSkipped && !withheld.some(isSecurityUpdate))) return undefined;
  const hasFailed = withheld.some(({ cause }) => cause === 'failed-elsewhere');
  return {
    causes: listLeftOutUpdates({ withheld }).flatMap((why) => listSkipCauses({ blocker: 'withheld', why })),
    remedy: withholdingTexts[hasFailed ? 'failed-elsewhere' : 'rolled-back-elsewhere'].describeRemedy(undefined),
  };
}

function findUpdatesFailedElsewhere(title: string, state: RunState): readonly WithheldUpdate[] | undefined {
  const set = findMachinePlan(title, state)?.set;
  const reason = set === undefined ? state.plan?.skippedMachines.find(({ subject }) => subject === title) : getNoUpgradeSkipReason(set);
  return reason?.failedElsewhere;
}

/** Once the rejections of a requested rollback are lifted, the wait for other machines is all that keeps its updates away. */
function isReplacedByWait({ work, brief }: UnfinishedWork, record: MachineRecord, state: RunState): boolean {
  if (work !== 'packages' || brief?.isTakenBack !== true || findWaitForOtherMachines(record, state) === undefined) return false;
  const waiting = findUpdatesFailedElsewhere(record.title, state)?.map(getVersionKey) ?? [];
  return record.harmfulUpdate?.versions.every((version) => waiting.includes(version)) === true;
}

/** A node that waits for its reboot is not patched by installing another fix. */
function findRebootStillLeft(
  { title, unfinished = [] }: MachineRecord,
  state: RunState,
): Pick<UnpatchedCauses, 'causes' | 'remedy'> | undefined {
  const turn = state.nodesDone.find(({ machine, stage, rebooted }) => machine === title && stage === undefined && !rebooted);
  const [cause] = turn === undefined || state.manualNode !== undefined ? [] : listRemainingCauses(turn);
  return cause !== undefined && unfinished.some(({ result }) => result === 'skipped') ? { causes: [cause] } : undefined;
}

/** Updates are not in use while the restart gate holds their restart back. That is a problem of the machine, but not of its schedule. */
function findWithheldRestart(title: string, state: RunState): Pick<UnpatchedCauses, 'causes' | 'remedy'> | undefined {
  const cause = listCausesLeft(title, state).find(({ code }) => code === 'restart.withheld');
  return cause && { causes: [cause] };
}

/** Another schedule, which would not restart the machine anyway, does not show that the obstacle is gone. */
function isRestartStillWithheld(work: UnfinishedWork, title: string, state: RunState): boolean {
  if (work.code !== 'restart.withheld' || work.schedule === undefined || work.schedule === findSchedule(state)) return false;
  return listCausesLeft(title, state).some(({ code }) => code === 'restart.due');
}

function listCausesLeft(title: string, { nodesDone, plan }: RunState): readonly Cause[] {
  const turn = nodesDone.find(({ machine }) => machine === title);
  return turn === undefined ? (plan?.skippedMachines.find(({ subject }) => subject === title)?.causes ?? []) : listRemainingCauses(turn);
}

/** Returns whether the run has done the work, or shows that it is no longer wanted. */
function hasWorkSucceeded({ work, result, schedule }: UnfinishedWork, record: MachineRecord, state: RunState): boolean {
  const { title, lastTurn } = record;
  if (state.hooks.some((call) => call.phase === 'after' && formatHookRecordTitle(call.hook) === title && hasHookSucceeded(call)))
    return true;
  const isSelected = state.only.length === 0 || state.only.includes(title);
  const isSameSchedule = isSelected && schedule !== undefined && schedule === findSchedule(state);
  if (state.manualNode !== undefined || (state.rebootOnly !== undefined && !isSameSchedule && result !== 'skipped')) return false;
  const turn = state.nodesDone.find(({ machine }) => machine === title);
  const skipped = state.plan?.skippedMachines.find(({ subject }) => subject === title);
  if (turn === undefined && skipped === undefined) return isSameSchedule && state.phase === 'finished' && result === 'skipped';
  // Not every run includes the `update` command.
  if (work === 'command') return turn?.ranUpdateCommand === true && (result !== 'failed' || !hasFailedApplication(record));
  if (result === 'failed' && isFailedUpdateWithheld(record, state)) return false;
  if (turn !== undefined) return lastTurn?.run === state.run;
  return (skipped !== undefined && isSkippedAsUpToDate(skipped)) || (isSameSchedule && result === 'skipped');
}

/** Other updates may succeed while the command or a security fix is still rejected. */
function isFailedUpdateWithheld({ title, harmfulUpdate }: MachineRecord, state: RunState): boolean {
  const { withheld = [], withheldCommand } = findMachinePlan(title, state)?.set ?? {};
  const isFixRejected = withheld.some((update) => update.cause === 'rejected' && isSecurityUpdate(update));
  return withheldCommand !== undefined || (harmfulUpdate !== undefined && isFixRejected);
}

/**
 * A turn that has changed the machine shows that its obstacle is gone, even if it has then failed for another reason. A turn that has failed
 * at broken repositories has not checked that obstacle, so the obstacle is no longer reported as the current cause.
 */
function endEarlierSkip(record: MachineRecord, state: RunState): MachineRecord {
  const { title, lastTurn, unfinished, repositoryFault, outage } = record;
  if (!state.nodesDone.some((turn) => turn.machine === title && hasTurnFailed(turn))) return record;
  const isReplaced = repositoryFault !== undefined && outage === undefined && hasRefreshFailed(title, state);
  if (lastTurn?.result === 'failed-unchanged' && !isReplaced) return record;
  return { ...record, unfinished: unfinished?.filter(({ result }) => result !== 'skipped') };
}

function addFailure(record: MachineRecord, state: RunState): MachineRecord {
  const { title, unfinished } = record;
  const result = record.lastTurn?.result;
  const steps = [...state.steps.values(), ...state.droppedSteps].filter(({ step }) => step.machine === title);
  const failedSteps = steps.filter(hasStepFailed).map(({ step }) => step);
  const { fault, advised } = describeTurn(listFailureNotes(title, state), undefined, record, state);
  const isApplicationBlamed = listBlamedApplications(record, state).some(({ kind }) => kind !== 'command');
  const work = isApplicationBlamed || failedSteps.some((step) => isStepOfKind(step, 'update-app')) ? 'command' : 'packages';
  const copies = result === 'failed' || result === 'damaged' ? fault.copies : [];
  const isCutOff = record.outage !== undefined && failedSteps.some((step) => isStepOfKind(step, 'refresh'));
  if (result === 'failed-unchanged' && (isCutOff || hasDownloadFailed(title, state)))
    return { ...advised, unfinished: addUnfinishedWork(unfinished, { ...fault, copies, work, result: 'skipped' }) };
  const failed = { ...advised, unfinished: addUnfinishedWork(unfinished, { ...fault, copies, work, result: 'failed' }) };
  const isSystem = record.guest !== undefined || steps.some(({ step }) => !isMachineStep(step) || getStepStageName(step) === 'machines');
  // The final check also names hooks, which are nothing that could be repaired.
  if (result !== 'damaged' || (!isSystem && steps.length === 0)) return failed;
  // The restart is part of the upgrade, and is still due when the machine is found to work.
  const hasUpgradeFailed = failedSteps.some(isUpgradeStep) || (state.phase === 'finished' && steps.some(isRefusedRestart));
  const isConfirmed =
    !hasUpgradeFailed ||
    isUnhealthyAtEnd(title, state) ||
    steps.some((known) => hasStepFailed(known) && !isUpgradeStep(known.step) && !isRefusedRestart(known));
  // An upgrade that has failed or was rejected remains to be done when the machine works again.
  const isRejected = state.nodesDone.some(({ machine, isUpdateBlamed }) => machine === title && isUpdateBlamed === true);
  const base = hasUpgradeFailed || isRejected ? failed : advised;
  if (!isSystem) return { ...base, unfinished: addUnfinishedWork(base.unfinished, { ...fault, work, result: 'damaged' }) };
  return { ...base, unverified: addUnverifiedTurn(record.unverified, { ...fault, title, verdict: isConfirmed ? 'broken' : 'unknown' }) };
}

function hasStepFailed(known: StepState): boolean {
  return known.status === 'done' ? known.commandResult === 'failed' : getEffectiveStepStatus(known) === 'in-flight';
}

function isRefusedRestart(known: StepState): boolean {
  return isStepOfKind(known.step, 'restart') && known.status === 'in-flight' && known.wentDown !== true;
}

function listFailureNotes(title: string, { nodesDone, unfinished = [], unhealthy = [] }: RunState): readonly Cause[] {
  const notes = [
    ...unhealthy.flatMap((problem) => (problem.subject === title ? listProblemCauses(problem) : [])),
    ...listCauses([...nodesDone, ...unfinished].find(({ machine }) => machine === title) ?? { left: [] }),
  ];
  if (notes.length === 0) return [{ code: 'turn.interrupted', headline: 'the run ended before it was verified' }];
  return [...new Map(notes.map((note) => [String(formatCause(note)), note])).values()];
}

/** In `advised`, the record's copies have the notes that are about them. */
function describeTurn(
  notes: readonly Cause[],
  remedy: RichText | undefined,
  record: MachineRecord,
  state: RunState,
): { readonly fault: Omit<UnfinishedWork, 'work' | 'result'>; readonly advised: MachineRecord } {
  const retry = formatMachineRetryCommand(record.title, state);
  const { copies, ...texts } = divideNotes(
    notes,
    remedy ?? rich`fix that, then: ${retry}`,
    record.copies,
    state.copyChecks?.flatMap(({ subject, copy }) => (subject === record.title ? copy : [])),
  );
  const sinceMs = state.nodesDone.find(({ machine }) => machine === record.title)?.atMs ?? state.lastAtMs;
  const facts = omitUndefined({ brief: buildTurnBrief(notes, record.title, state), faultyPool: findFaultyPool(record.title, state) });
  const fault = { ...texts, ...facts, sinceMs, run: state.run, schedule: findSchedule(state), copies: listCopiesBeforeTurn(record, state) };
  const isRefreshFailure = hasRefreshFailed(record.title, state);
  const refreshError = (findNodeLimit(state, record.title) ?? notes[0])?.evidence;
  const isRepositoryFault = (refreshError !== undefined && refreshError === record.repositoryFault?.refreshError) || undefined;
  return {
    fault: isRefreshFailure ? { ...fault, isRefreshFailure, refreshError, ...omitUndefined({ isRepositoryFault }) } : fault,
    advised: copies.length === 0 ? record : { ...record, copies },
  };
}

function findFaultyPool(title: string, state: RunState): string | undefined {
  const turn = state.nodesDone.find(({ machine }) => machine === title);
  const skip = state.plan?.skippedMachines.find(({ subject }) => subject === title);
  return turn?.faultyPool ?? findDoubt(title, state)?.faultyPool ?? skip?.faultyPool;
}

function findSchedule({ schedule, trigger }: RunState): string | undefined {
  return findScheduleOfRun({ schedule: schedule?.name, trigger });
}
