import type { Command } from 'commander';
import { defined } from '../model/defined.ts';
import { holdLine } from '../model/hold.ts';
import { formatLastStart } from '../report/last-start.ts';
import { statusJson, statusText } from '../report/status.ts';
import { Exit } from './exit-codes.ts';
import { follow } from './follow.ts';
import { exitOfFinished } from './outcome.ts';
import type { Session } from './session.ts';
import { newestRun } from './standing-run.ts';

export function addStatus(program: Command, session: Session): void {
  program
    .command('status')
    .description('show the current run, or the result of the last one')
    .option('-f, --follow', 'watch the run until it ends; ^C ends the watching, not the run')
    .option('--json', 'print it as JSON')
    .action(async ({ follow: following, json }: { follow?: true; json?: true }) => {
      const { out, clock } = session.entrance;
      const actions = await session.records();
      const carried = await actions.isCarried();
      if (following && carried) {
        session.exit = await follow(session, actions, json ? session.entrance.err : out, json === true);
        return;
      }
      const [newest, holds] = await Promise.all([newestRun(actions), actions.holds()]);
      const stored = await actions.lastStart();
      const lastStart = stored?.state === 'waiting' && !carried ? { ...stored, state: 'interrupted' as const } : stored;
      const notes = [...(lastStart === undefined ? [] : [formatLastStart(lastStart, session.textOptions())]), ...holds.map(holdLine)];
      // Nobody does so while the service stands still.
      const state = newest === undefined || carried ? newest : { ...newest, cancelling: undefined };
      if (state === undefined) {
        if (json) return session.json({ phase: 'none', holds, ...defined({ lastStart }) });
        session.say('There has been no run on this node yet. What one would do: proxroll plan');
        return notes.forEach((note) => session.say(note));
      }
      const lost = state.phase === 'running' && !carried;
      const earlier = state.phase === 'running' ? await actions.readEarlier(state.run) : [];
      if (json) session.json({ ...statusJson(state, clock.now(), earlier), carried, holds, ...defined({ lastStart }) });
      else {
        session.say(statusText(state, clock.now(), session.textOptions(), lost ? 'lost' : earlier));
        notes.forEach((note) => session.say(note));
      }
      if (lost) session.remark('proxroll: this run was interrupted and does not run now; continue it: proxroll resume');
      session.exit = state.phase === 'paused' || lost ? Exit.paused : exitOfFinished(state);
    });
}
