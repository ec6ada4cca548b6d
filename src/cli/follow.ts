/** Watching a run of the service: ^C ends the watching, not the run. */
import type { Clock } from '../ports/clock.ts';
import { onOwnScreen, viewOn, type Watcher } from '../report/live.ts';
import { statusJson, statusText } from '../report/status.ts';
import type { Terminal } from '../report/terminal.ts';
import type { RunState } from '../run/state.ts';
import type { Actions, Followed } from './actions.ts';
import { Exit, type ExitCode } from './exit-codes.ts';
import { exitOfFinished, leavingText, ownNodeReboots } from './outcome.ts';
import type { Session } from './session.ts';

/** How often the elapsed times on the screen move on. */
const tickMs = 1000;

/** @param on where the view goes; the answer goes to stdout */
export async function follow(session: Session, actions: Actions, on: Terminal, json: boolean): Promise<ExitCode> {
  const view = onOwnScreen(on, viewOn(on, session.globals.debug));
  const interrupted = new AbortController();
  const over = new AbortController();
  const removeListener = session.entrance.onInterrupt(() => interrupted.abort());
  const ticking = tick(view, session.entrance.clock, over.signal);
  let learning: Promise<void> | undefined;
  let followed: Followed;
  let last: RunState | undefined;
  try {
    followed = await actions.followRun(
      (entry, state) => {
        last = state;
        view.entry(entry, state);
        learning ??= actions.readEarlier(state.run).then((earlier) => view.learn?.(earlier));
      },
      interrupted.signal,
      (doing) => view.doing?.(doing),
    );
    await learning;
  } finally {
    removeListener();
    over.abort();
    await ticking;
    view.end();
  }
  return report(session, followed, last, json);
}

async function tick(view: Watcher, clock: Clock, signal: AbortSignal): Promise<void> {
  for (;;) {
    await clock.sleep(tickMs, signal);
    if (signal.aborted) return;
    view.tick(clock.now());
  }
}

/** @param last where the run was when it was last heard of */
function report(session: Session, followed: Followed, last: RunState | undefined, json: boolean): ExitCode {
  switch (followed.kind) {
    case 'ended':
      return reportEnd(session, followed.state, json);
    case 'no-run':
      if (json) session.json({ phase: 'none', exit: followed.exit, log: followed.log });
      session.remark(followed.log.join('\n'));
      // An exit code of another kind, such as that of a signal, counts as a bug.
      return Object.values(Exit).find((code) => code === followed.exit) ?? Exit.bug;
    case 'idle':
      if (json) session.json({ phase: 'none' });
      session.remark('No run is going on. The last one: proxroll status');
      return Exit.ok;
    case 'interrupted':
      if (json) session.json(last === undefined ? { phase: 'none' } : statusJson(last));
      session.remark(
        last !== undefined && ownNodeReboots(last)
          ? `\n${leavingText(last)}`
          : `\nNo longer watching; ${last?.cancelling === undefined ? 'the run goes on' : 'it is still being cancelled'}. Watch it again: proxroll status --follow`,
      );
      return Exit.ok;
    default:
      return followed satisfies never;
  }
}

function reportEnd(session: Session, state: RunState, json: boolean): ExitCode {
  const isLeaving = state.phase === 'running' && ownNodeReboots(state);
  if (json) session.json(statusJson(state));
  else if (!isLeaving) session.say(`\n${statusText(state, state.lastAtMs, session.textOptions())}`);
  if (state.phase === 'paused' || (state.phase === 'abandoned' && state.loans.length > 0)) return Exit.paused;
  if (state.refused !== undefined) {
    session.remark(`proxroll: the run was refused: ${state.refused}; what to do: proxroll status`);
    return Exit.blocked;
  }
  if (state.phase !== 'running') return exitOfFinished(state);
  if (isLeaving) {
    session.remark(`\n${leavingText(state)}`);
    return Exit.ok;
  }
  session.remark('proxroll: the service ended in the middle of the run; see why: journalctl -u proxroll; then go on: proxroll resume');
  return Exit.bug;
}
