/** Adds a run to the records of the machines. Journals of every release pass through here. */
import { updateApplications } from './applications.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { type MachineRecord, findDamagingTurn } from '../../model/records/machine-record.ts';
import { listOpenProblems, omitRepeatedProblems, type MachineProblem } from '../../model/records/open-problems.ts';
import { matchRecordsToGuests } from './match-cluster.ts';
import { addCopiesOfRun, forgetForeignCopies, listCopiesBeforeTurn, releaseCopies } from './run-copies.ts';
import { updateDoubt, updateFailedRollback, updateFaults } from './run-faults.ts';
import { judgeTurn } from '../outcome/turn-result.ts';
import { updateHarmfulUpdate } from './harmful-update.ts';
import { addUnusedUpdates, judgeUnusedUpdates } from './unused-updates.ts';
import { updateUnrelatedDamage } from './unrelated-damage.ts';
import { getStepRecoveryData, isRunOver, type RunState } from '../journal/run-state.ts';
import { listTurnSteps } from '../turns/turn-progress.ts';
import { addUnverifiedTurn } from '../../model/records/turn-facts.ts';
import { isUnhealthyAtEnd } from '../outcome/outcome.ts';
import { updatePatchDates } from './patch-dates.ts';
import { updateFailedDrain } from './failed-drain.ts';
import { listGuestsLeftStopped, updateIgnoredShutdown } from './ignored-shutdown.ts';
import { addAutostartLeftOff, listGuestsLeftWithoutAutostart } from './autostart-left-off.ts';
import { addWorkOfMissedStart } from './missed-start.ts';
import { addPostponedWork } from './postponed-work.ts';
import { addTakenBackWork, forgetUndoneRuns } from './requested-rollback.ts';
import { updateUnfinishedRollback } from './unfinished-rollback.ts';
import { isMadeUpName } from '../../model/records/guest-fingerprint.ts';
import { listPlannedMachines } from '../../model/plan/plan.ts';
import { formatHookRecordTitle } from '../../model/hooks/hook.ts';
import { createGuestLookup, type GuestLookup } from '../../model/guests/guest-identities.ts';
import { buildMachineStepId } from '../turns/step-ids.ts';
import { findMachinePlan } from '../turns/turn-updates.ts';

type RunUpdate = (record: MachineRecord, state: RunState) => MachineRecord;

/** Each update sees the result of those before it. It is also called for machines that the run has left alone. */
const runUpdates: readonly RunUpdate[] = [
  addCopiesOfRun,
  updateLastTurn,
  updateLastStart,
  updateApplications,
  updatePatchDates,
  updateHarmfulUpdate,
  addUnusedUpdates,
  updateUnrelatedDamage,
  forgetUndoneRuns,
  updateUnfinishedRollback,
  addTakenBackWork,
  updateFaults,
  addWorkOfMissedStart,
  addPostponedWork,
  updateFailedDrain,
  updateIgnoredShutdown,
  addAutostartLeftOff,
  updateDoubt,
  updateFailedRollback,
  judgeUnusedUpdates,
  updateRecheck,
  releaseCopies,
  forgetForeignCopies,
];

/** Of a run that has not ended, this adds the turns that have. Other runs may work on the same machines before it goes on. */
export function applyRunToRecords(records: readonly MachineRecord[], state: RunState): readonly MachineRecord[] {
  const ended = new Set(state.nodesDone.map(({ machine }) => machine));
  for (const { title, includedTurns } of records) if (includedTurns?.[state.run] !== undefined) ended.delete(title);
  const all = isRunOver(state) || ended.size > 0 ? addMachinesOfRun(records, state) : records;
  return all.map((record) => {
    const { [state.run]: known, ...others } = record.includedTurns ?? {};
    if (record.isGone === true) return record;
    if (isRunOver(state)) return { ...applyRunToRecord(record, state), ...(known === undefined ? {} : { includedTurns: others }) };
    if (known !== undefined || !ended.has(record.title)) return record;
    return { ...applyRunToRecord(record, state), includedTurns: { ...others, [state.run]: state.copyChecks?.length ?? 0 } };
  });
}

/** Lists the problems that this run alone has left, whatever was open before or has ended since. */
export function listProblemsOfRun(state: RunState): readonly MachineProblem[] {
  return omitRepeatedProblems(listOpenProblems(applyRunToRecords([], state)));
}

/** A turn counts once, unless the run's final health check has found something new. */
export function applyRunToRecord(record: MachineRecord, state: RunState): MachineRecord {
  const isIncluded = record.includedTurns?.[state.run] !== undefined && !isUnhealthyAtEnd(record.title, state);
  return (
    isIncluded
      ? [addCopiesOfRun, updateHarmfulUpdate, updateIgnoredShutdown, addAutostartLeftOff, updateUnfinishedRollback, addWorkOfMissedStart]
      : runUpdates
  ).reduce((updated, update) => update(updated, state), record);
}

/** The machines that a run with a damaged journal had planned are unverified, because nothing shows how it left them. */
export function applyDamagedRun(records: readonly MachineRecord[], readable: RunState): readonly MachineRecord[] {
  const { run, plan, lastAtMs } = readable;
  const planned = listPlannedMachines(plan);
  return addMachinesOfRun(records, readable).map((record) => {
    const { title, isGone, gapAtMs = -1 } = record;
    if (isGone === true || !planned.includes(title) || gapAtMs >= lastAtMs || findDamagingTurn(record) !== undefined) return record;
    const cause = `its state is unknown, because the journal of run ${run} is damaged`;
    const fault = { cause, advice: [{ text: 'check that it works' }], sinceMs: lastAtMs, copies: listCopiesBeforeTurn(record, readable) };
    return {
      ...record,
      gapAtMs: lastAtMs,
      unverified: addUnverifiedTurn(record.unverified, { ...fault, run, title, verdict: 'unknown', isLost: true }),
    };
  });
}

function addMachinesOfRun(records: readonly MachineRecord[], state: RunState): readonly MachineRecord[] {
  const { plan, nodesDone, guests, unhealthy = [] } = state;
  const titles = new Set([
    ...listPlannedMachines(plan),
    ...nodesDone.map(({ machine }) => machine),
    ...[...(plan?.skippedMachines ?? []), ...unhealthy].map(({ subject }) => subject),
    ...guests.flatMap(({ title, mayStop }) => (mayStop === true ? title : [])),
    ...[...listGuestsLeftStopped(state), ...listGuestsLeftWithoutAutostart(state)].map(({ title }) => title),
  ]);
  const uids = new Map(plan?.machines?.map(({ machine, steps }) => [machine, steps[0]?.guestUid]));
  const hooks = state.hooks.map(({ hook }) => formatHookRecordTitle(hook));
  return addMachines(records, [...titles], createGuestLookup(state), uids).map((record) =>
    hooks.includes(record.title) ? { ...record, isHook: true } : record,
  );
}

export function addMachines(
  records: readonly MachineRecord[],
  titles: readonly string[],
  findGuest: GuestLookup,
  uids?: ReadonlyMap<string, string | undefined>,
): readonly MachineRecord[] {
  const guests = titles.flatMap((title) => {
    const identity = findGuest(title);
    if (identity === undefined) return [];
    const { title: _title, ...guest } = identity;
    // A made-up name says nothing about which guest has this VMID.
    const isNameless = isMadeUpName(guest) && records.some((record) => record.guest?.vmid === guest.vmid && record.isGone !== true);
    return isNameless ? [] : { ...guest, ...omitUndefined({ uid: uids?.get(title) }) };
  });
  const known = new Set(records.map(({ title }) => title));
  const others = titles.filter((title) => !known.has(title) && findGuest(title) === undefined);
  return [...matchRecordsToGuests(records, guests), ...others.map((title) => ({ title }))];
}

function updateLastTurn(record: MachineRecord, state: RunState): MachineRecord {
  const result = judgeTurn(record.title, state);
  if (result === undefined || result === 'skipped') return record;
  const atMs = state.nodesDone.find(({ machine }) => machine === record.title)?.atMs ?? state.lastAtMs;
  return { ...record, lastTurn: { run: state.run, atMs, result } };
}

/** A start does not count if a fault has kept the container from trying its updates, so that the next run tries again. */
function updateLastStart(record: MachineRecord, state: RunState): MachineRecord {
  const { title, lastStart } = record;
  if (state.steps.get(buildMachineStepId('guests', title, 'power-on'))?.status !== 'done') return record;
  const skip = state.plan?.skippedMachines.find(({ subject }) => subject === title);
  const hasTried =
    skip === undefined
      ? !['skipped', 'failed-unchanged'].includes(judgeTurn(title, state) ?? 'skipped')
      : skip.blocker === undefined || skip.isExpected === true || skip.hasSkippedUpdates === true;
  if (!hasTried) return record;
  const forAllUpdatesAtMs = state.schedule?.upgrade === 'security' ? lastStart?.forAllUpdatesAtMs : state.beganAtMs;
  return { ...record, lastStart: { atMs: state.beganAtMs, ...omitUndefined({ forAllUpdatesAtMs }) } };
}

/** No refresh has come for this long if the record is being rebuilt from old journals. */
const maxRecheckDelayMs = 2 * 24 * 60 * 60_000;

/** If a second turn comes before the refresh, the first one stays, because the second baseline may already have the damage. */
function updateRecheck(record: MachineRecord, state: RunState): MachineRecord {
  const { title, lastTurn, recheck } = record;
  if (lastTurn?.run !== state.run || (lastTurn.result !== 'verified' && lastTurn.result !== 'work-left')) return record;
  // No refresh will find a stopped container running, so its copy must not wait for one.
  if (findMachinePlan(title, state)?.isStopped === true) return record;
  const hasBaseline = listTurnSteps(title, state).some(({ id }) => getStepRecoveryData(state, id)?.['workloads'] !== undefined);
  if (!hasBaseline || recheck?.holdsCopy === true || (recheck !== undefined && lastTurn.atMs - recheck.atMs < maxRecheckDelayMs))
    return record;
  return { ...record, recheck: { run: state.run, title, atMs: lastTurn.atMs, copies: listCopiesBeforeTurn(record, state) } };
}
