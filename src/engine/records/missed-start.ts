/** Keeps a run that was paused across a start of its schedule from passing its nodes off as up to date. */
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { formatScheduleOption, getScheduleName } from '../../model/schedules/run-schedule.ts';
import type { RunState } from '../journal/run-state.ts';

const cause = 'it has missed a scheduled start during a pause, so it lacks any updates that were released meanwhile';

/** The next turn ends this work, and so does a refresh that finds nothing pending. Under an approval, newer updates wait on purpose. */
export function addWorkOfMissedStart(record: MachineRecord, state: RunState): MachineRecord {
  const { hasMissedStart, phase, approved, plan, run, lastAtMs: sinceMs } = state;
  if (hasMissedStart !== true || phase !== 'finished' || approved !== undefined) return record;
  if (plan?.nodePlans.some(({ node }) => node === record.title) !== true || (record.unfinished ?? []).length > 0) return record;
  const schedule = getScheduleName(state);
  const advice = [{ text: 'wait for the timer, or catch up now', command: `proxroll run${formatScheduleOption(schedule)} --now` }];
  return {
    ...record,
    unfinished: [
      { code: 'turn.skipped', blocker: 'time', cause, advice, sinceMs, run, schedule, copies: [], work: 'packages', result: 'skipped' },
    ],
  };
}
