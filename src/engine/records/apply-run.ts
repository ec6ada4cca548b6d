/** Adds an ended run to the records of the machines. Journals of every release pass through here. */
import { parseGuestTitle } from '../../model/guests/guest-title.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { type MachineRecord, findProblem, setProblem } from '../../model/records/machine-record.ts';
import { matchRecordsToGuests } from './match-cluster.ts';
import { updateCopies } from './run-copies.ts';
import { updateDoubt, updateProblems } from './run-problems.ts';
import { judgeTurn } from './turn-result.ts';
import { updateHarmfulUpdate } from './harmful-update.ts';
import { updateUnrelatedDamage } from './unrelated-damage.ts';
import { getStepRecoveryData, type RunState } from '../journal/run-state.ts';
import { listTurnSteps } from '../machines/turn-progress.ts';

type RunUpdate = (record: MachineRecord, state: RunState) => MachineRecord;

/** Each update sees the result of those before it. It is also called for machines that the run has left alone. */
const runUpdates: readonly RunUpdate[] = [
  updateLastTurn,
  updateHarmfulUpdate,
  updateUnrelatedDamage,
  updateProblems,
  updateDoubt,
  updateRecheck,
  updateCopies,
];

export function applyRunToRecords(records: readonly MachineRecord[], state: RunState): readonly MachineRecord[] {
  return addMachinesOfRun(records, state).map((record) => (record.isGone === true ? record : applyRunToRecord(record, state)));
}

export function applyRunToRecord(record: MachineRecord, state: RunState): MachineRecord {
  return runUpdates.reduce((updated, update) => update(updated, state), record);
}

/** The machines that a run with a damaged journal had planned are unverified, because nothing shows how it left them. */
export function applyDamagedRun(records: readonly MachineRecord[], readable: RunState): readonly MachineRecord[] {
  const { run, plan, lastAtMs } = readable;
  const planned = [...(plan?.nodePlans ?? []), ...(plan?.machines ?? [])].map(({ node }) => node);
  return addMachinesOfRun(records, readable).map((record) => {
    const { title, isGone, gapAtMs = -1 } = record;
    if (isGone === true || !planned.includes(title) || gapAtMs >= lastAtMs || findProblem(record, 'damage') !== undefined) return record;
    const summary = `its state is unknown, because the journal of run ${run} is damaged`;
    const repair = { runs: [{ run, title }], isConfirmed: false };
    return setProblem({ ...record, gapAtMs: lastAtMs }, 'damage', {
      summary,
      remedy: 'check that it works',
      sinceMs: lastAtMs,
      run,
      repair,
    });
  });
}

function addMachinesOfRun(records: readonly MachineRecord[], { plan, nodesDone, unhealthy = [] }: RunState): readonly MachineRecord[] {
  const titles = new Set([
    ...[...(plan?.nodePlans ?? []), ...(plan?.machines ?? []), ...nodesDone].map(({ node }) => node),
    ...[...(plan?.skippedMachines ?? []), ...unhealthy].map(({ subject }) => subject),
  ]);
  const uids = new Map(plan?.machines?.map(({ node, steps }) => [node, steps[0]?.guestUid]));
  const guests = [...titles].flatMap((title) => {
    const guest = parseGuestTitle(title);
    return guest === undefined ? [] : { ...guest, ...omitUndefined({ uid: uids.get(title) }) };
  });
  const known = new Set(records.map(({ title }) => title));
  const others = [...titles].filter((title) => !known.has(title) && parseGuestTitle(title) === undefined);
  return [...matchRecordsToGuests(records, guests), ...others.map((title) => ({ title, problems: [] }))];
}

function updateLastTurn(record: MachineRecord, state: RunState): MachineRecord {
  const result = judgeTurn(record.title, state);
  if (result === undefined || result === 'skipped') return record;
  const atMs = state.nodesDone.find(({ node }) => node === record.title)?.atMs ?? state.lastAtMs;
  return { ...record, lastTurn: { run: state.run, atMs, result } };
}

/** No refresh has come for this long if the record is being rebuilt from old journals. */
const maxRecheckDelayMs = 2 * 24 * 60 * 60_000;

/** If a second turn comes before the refresh, the first one stays, because the second baseline may already have the damage. */
function updateRecheck(record: MachineRecord, state: RunState): MachineRecord {
  const { title, lastTurn, recheck } = record;
  if (lastTurn?.run !== state.run || (lastTurn.result !== 'verified' && lastTurn.result !== 'work-left')) return record;
  const hasBaseline = listTurnSteps(title, state).some(({ id }) => getStepRecoveryData(state, id)?.['workloads'] !== undefined);
  if (!hasBaseline || (recheck !== undefined && lastTurn.atMs - recheck.atMs < maxRecheckDelayMs)) return record;
  return { ...record, recheck: { run: state.run, title, atMs: lastTurn.atMs } };
}
