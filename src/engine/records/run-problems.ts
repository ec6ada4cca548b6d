/** Opens and ends a machine's problems according to an ended run. */
import { getVersionKey } from '../../gates/failure-limit.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isSecurityUpdate } from '../../model/packages/package-set.ts';
import { listLeftOutUpdates, withholdingTexts } from '../../model/packages/rejection-text.ts';
import { getNoUpgradeSkipReason, isSkippedAsUpToDate } from '../../model/plan/plan.ts';
import { formatCommandWithScope } from '../../model/plan/targets.ts';
import { findProblem, setProblem, type MachineRecord, type OpenProblem } from '../../model/records/machine-record.ts';
import type { UnpatchedMachine } from '../../model/run/schedule-status.ts';
import { hasTurnFailed, isUnhealthyAtEnd } from '../journal/outcome.ts';
import { getEffectiveStepStatus, type RunState, type StepState } from '../journal/run-state.ts';
import { listUnpatchedMachines } from '../journal/unpatched-machines.ts';
import { failedUpdateDetail, findDoubt, listRemainingWorkNotes } from '../machines/remaining-work.ts';
import { isStepOfKind, isUpgradeStep } from '../machines/turn-progress.ts';
import { findMachinePlan } from '../machines/turn-updates.ts';
import { findScheduleOfRun } from '../schedules/holding-run.ts';
import { listCopyNotes, omitSnapshotAge } from './copy-notes.ts';
import { findCopyOfTurn } from './run-copies.ts';

type ProblemDetails = Omit<OpenProblem, 'kind'>;

export function updateProblems(record: MachineRecord, state: RunState): MachineRecord {
  const result = record.lastTurn?.run === state.run ? record.lastTurn.result : undefined;
  if (result !== undefined && result !== 'verified' && result !== 'work-left') return addFailure(record, result === 'damaged', state);
  if (result === undefined && state.phase !== 'finished') return record;
  const fault = findFault(record.title, state) ?? findWaitForOtherMachines(record, state);
  const isOver = (problem: OpenProblem): boolean => {
    if (problem.kind === 'damage') return problem.repair === undefined && hasWorkSucceeded(problem, record, state);
    return (
      (problem.kind === 'failure' || (problem.kind === 'unpatched' && fault === undefined)) && hasWorkSucceeded(problem, record, state)
    );
  };
  const remaining = { ...record, problems: record.problems.filter((problem) => !isOver(problem)) };
  const { unconfirmedSchedule, ...confirmed } = remaining;
  if (fault === undefined) return unconfirmedSchedule === findSchedule(state) ? confirmed : remaining;
  const isOfCommand = listRemainingWorkNotes(record.title, state).length > 0 || undefined;
  return setProblem(remaining, 'unpatched', { ...describeProblem([fault.why], fault.remedy, state), ...omitUndefined({ isOfCommand }) });
}

/** The first doubt keeps its remedy, which leads back to the last state that is known to be good. */
export function updateDoubt(record: MachineRecord, state: RunState): MachineRecord {
  const { title } = record;
  const doubt = findDoubt(title, state);
  if (doubt === undefined) return record;
  const turn = state.nodesDone.find(({ node }) => node === title);
  const notes = turn === undefined || hasTurnFailed(turn) ? [doubt.headline] : turn.left.map(omitSnapshotAge);
  const copyNotes = listCopyNotes(notes, (record.copies ?? []).concat(findCopyOfTurn(title, state) ?? []));
  const first = findProblem(record, 'doubt');
  const repair = { isConfirmed: true, runs: [...(first?.repair?.runs.slice(0, 1) ?? []), { run: state.run, title }] };
  return setProblem(record, 'doubt', {
    ...(first ?? { ...describeProblem(notes, doubt.advice, state), ...omitUndefined({ copyNotes }) }),
    repair,
  });
}

function findFault(title: string, state: RunState): UnpatchedMachine | undefined {
  if (state.manualNode !== undefined || state.rollback !== undefined) return undefined;
  const skippedMachines = state.plan?.skippedMachines.filter(({ subject }) => subject === title) ?? [];
  const own = {
    ...state,
    ...(state.plan && { plan: { ...state.plan, skippedMachines } }),
    // The turn of a node may have given a guest the restart that it needed.
    nodesDone: state.nodesDone.filter(({ node, stage }) => node === title || stage === undefined),
  };
  return listUnpatchedMachines(own).find(({ subject, preventsSuccess }) => subject === title && preventsSuccess);
}

/** An update that has broken other machines keeps this one's problem open. A security fix also opens one. */
function findWaitForOtherMachines(record: MachineRecord, state: RunState): Pick<UnpatchedMachine, 'why' | 'remedy'> | undefined {
  const set = findMachinePlan(record.title, state)?.set;
  const reason =
    set === undefined ? state.plan?.skippedMachines.find(({ subject }) => subject === record.title) : getNoUpgradeSkipReason(set);
  const withheld = reason?.failedElsewhere;
  if (withheld === undefined || (findProblem(record, 'unpatched') === undefined && !withheld.some(isSecurityUpdate))) return undefined;
  return { why: listLeftOutUpdates({ withheld }).join('; '), remedy: withholdingTexts['failed-elsewhere'].describeRemedy(undefined) };
}

/** Returns whether the run has done the work that the problem is about, or shows that it is no longer wanted. */
function hasWorkSucceeded(problem: OpenProblem, record: MachineRecord, state: RunState): boolean {
  const { title, lastTurn } = record;
  const isSameSchedule = problem.schedule !== undefined && problem.schedule === findSchedule(state);
  if (state.manualNode !== undefined || (state.rebootOnly !== undefined && !isSameSchedule && problem.kind !== 'unpatched')) return false;
  const turn = state.nodesDone.find(({ node }) => node === title);
  const skipped = state.plan?.skippedMachines.find(({ subject }) => subject === title);
  if (turn === undefined && skipped === undefined) return isSameSchedule && state.phase === 'finished' && problem.kind === 'unpatched';
  // Not every run includes the `update` command.
  if (problem.isOfCommand === true) return turn?.ranUpdateCommand === true;
  if (problem.kind === 'failure' && isFailedUpdateWithheld(record, state)) return false;
  if (turn !== undefined) return lastTurn?.run === state.run;
  return (skipped !== undefined && isSkippedAsUpToDate(skipped)) || (isSameSchedule && problem.kind === 'unpatched');
}

/** Other updates may succeed while the command or a security fix that has failed is still left out. */
function isFailedUpdateWithheld({ title, harmfulUpdate }: MachineRecord, state: RunState): boolean {
  const { withheld = [], withheldCommand } = findMachinePlan(title, state)?.set ?? {};
  const failed = withheld.filter((update) => harmfulUpdate?.versions.includes(getVersionKey(update)));
  return withheldCommand !== undefined || failed.some(isSecurityUpdate);
}

function addFailure(record: MachineRecord, isDamaged: boolean, state: RunState): MachineRecord {
  const { title } = record;
  const steps = [...state.steps.values(), ...state.droppedSteps].filter(({ step }) => step.node === title);
  const failedSteps = steps.filter(hasStepFailed).map(({ step }) => step);
  const notes = listFailureNotes(title, state).map(omitSnapshotAge);
  const copyNotes = listCopyNotes(notes, (record.copies ?? []).concat(findCopyOfTurn(title, state) ?? []));
  const details = { ...describeProblem(notes, undefined, state), ...omitUndefined({ copyNotes }) };
  const isOfCommand = failedSteps.some((step) => isStepOfKind(step, 'update-app')) || undefined;
  const failure = { ...details, ...omitUndefined({ isOfCommand }) };
  const isSystem = record.guest !== undefined || steps.some(({ step }) => !step.kind.includes(':') || step.kind.startsWith('machines:'));
  // The final check also names hooks, which are nothing that could be repaired.
  if (!isDamaged || (!isSystem && steps.length === 0)) return setProblem(record, 'failure', failure);
  // The restart is part of the upgrade, and is still due when the machine is found to work.
  const hasUpgradeFailed = failedSteps.some(isUpgradeStep) || (state.phase === 'finished' && steps.some(isRefusedRestart));
  const isConfirmed =
    !hasUpgradeFailed ||
    isUnhealthyAtEnd(title, state) ||
    steps.some((known) => hasStepFailed(known) && !isUpgradeStep(known.step) && !isRefusedRestart(known));
  const first = findProblem(record, 'damage');
  const repair = {
    ...first?.repair,
    isConfirmed: isConfirmed || first?.repair?.isConfirmed === true,
    runs: [...(first?.repair?.runs.slice(0, 1) ?? []), { run: state.run, title }],
  };
  // The first damage keeps its remedy, which leads back to the last good state.
  const damage = isSystem ? { ...(first ?? details), repair } : details;
  // An upgrade that has failed or was rejected remains to be done when the machine works again.
  const isRejected = state.nodesDone.some(({ node, isUpdateBlamed }) => node === title && isUpdateBlamed === true);
  return setProblem(hasUpgradeFailed || isRejected ? setProblem(record, 'failure', failure) : record, 'damage', damage);
}

function hasStepFailed(known: StepState): boolean {
  return known.status === 'done' ? known.detail === failedUpdateDetail : getEffectiveStepStatus(known) === 'in-flight';
}

function isRefusedRestart(known: StepState): boolean {
  return isStepOfKind(known.step, 'restart') && known.status === 'in-flight' && known.wentDown !== true;
}

function listFailureNotes(title: string, { nodesDone, unfinished = [], unhealthy = [] }: RunState): readonly string[] {
  const notes = [
    ...unhealthy.flatMap(({ subject, problem }) => (subject === title ? problem : [])),
    ...([...nodesDone, ...unfinished].find(({ node }) => node === title)?.left ?? []),
  ];
  return notes.length === 0 ? ['the run ended before it was verified'] : notes;
}

/** A journal stores a cause and its advice as one text. It is divided only for display. */
function describeProblem(notes: readonly string[], remedy: string | undefined, state: RunState): ProblemDetails {
  const retry = `proxroll ${formatCommandWithScope('run', state)}`;
  const [summary = '', ...advice] = notes.join('; ').split('; next: ');
  return {
    summary,
    remedy: advice.join('; next: ') || (remedy ?? `fix that, then: ${retry}`),
    sinceMs: state.lastAtMs,
    run: state.run,
    ...omitUndefined({ schedule: findSchedule(state) }),
  };
}

function findSchedule({ schedule, trigger }: RunState): string | undefined {
  return findScheduleOfRun({ schedule: schedule?.name, trigger });
}
