/** Gives an open problem to each node that a postponed run has not completed. The schedule's status has the obstacle itself. */
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { formatScheduleOption, getScheduleName } from '../../model/schedules/run-schedule.ts';
import type { RunState } from '../journal/run-state.ts';

const cause = 'its scheduled run was postponed';

/** The next turn ends this work, and so does a refresh that finds nothing pending. Under a hold, it waits on purpose. */
export function addPostponedWork(record: MachineRecord, state: RunState): MachineRecord {
  const { title, unfinished = [] } = record;
  const { phase, postponed, plan, nodesDone, run, lastAtMs: sinceMs } = state;
  if (phase !== 'abandoned' || postponed === undefined || postponed.code === 'cluster.held' || unfinished.length > 0) return record;
  if (plan?.nodePlans.some(({ node }) => node === title) !== true || nodesDone.some(({ machine }) => machine === title)) return record;
  const schedule = getScheduleName(state);
  const advice = [{ text: 'wait for the timer, or catch up now', command: `proxroll run${formatScheduleOption(schedule)} --now` }];
  return {
    ...record,
    unfinished: [
      { code: 'turn.skipped', blocker: 'time', cause, advice, sinceMs, run, schedule, copies: [], work: 'packages', result: 'skipped' },
    ],
  };
}
