/** Whether there is time to start one more machine: in the maintenance window, and before the run's own deadline. */
import type { Config } from '../config/schema.ts';
import { durationText } from '../model/amounts.ts';
import { Pause } from '../model/pause.ts';
import { workedMs } from '../model/standstill.ts';
import { parseWindow, windowNow, type WindowNow } from '../model/window.ts';
import type { Context } from './context.ts';

const nextWindow = 'it continues in the next window, by proxroll.timer or with: proxroll resume';

/** One part of a turn, and the time that 19 of 20 take at most. */
export interface TurnPart {
  readonly what: string;
  readonly ms: number;
}

/** @throws Pause `window.closed` or `run.deadline`, saying by how much it would be too late */
export function demandTimeFor(machine: string, parts: readonly TurnPart[], context: Context): void {
  const { config, ports } = context.site;
  const nowMs = ports.clock.now();
  const state = context.state();
  const neededMs = parts.reduce((sum, { ms }) => sum + ms, 0);
  const needed = `its turn takes about ${roughly(neededMs)} (${parts.map(({ what, ms }) => `${what} ${roughly(ms)}`).join(', ')})`;
  const window = windowOf(config, nowMs);
  if (window.kind === 'closed')
    throw new Pause('window.closed', {
      what: `${machine} is not started: no maintenance window is open`,
      seen: `the next one opens in ${durationText(window.opensInMinutes * 60_000)}`,
      next: nextWindow,
    });
  if (window.kind === 'open' && neededMs > window.leftMinutes * 60_000)
    throw new Pause('window.closed', {
      what: `${machine} is not started: it would not finish before the maintenance window closes`,
      seen: `${needed}, ${durationText(window.leftMinutes * 60_000)} are left, and it would end ${roughly(neededMs - window.leftMinutes * 60_000)} too late`,
      next: `make the window longer, or wait: ${nextWindow}`,
    });
  // Without pauses: the next window may open in a week.
  const lateMs = workedMs(state.beganAtMs, nowMs, state.pauses) + neededMs - config.deadlines.run * 60_000;
  if (lateMs > 0)
    throw new Pause('run.deadline', {
      what: `${machine} is not started: the run would take longer than it may`,
      seen: `${needed}, and would end ${roughly(lateMs)} too late (deadlines.run is ${config.deadlines.run} minutes)`,
      next: 'start the rest as a new run (proxroll cancel, then start it again), or raise deadlines.run, then: proxroll resume',
    });
}

function roughly(ms: number): string {
  const unit = ms < 120_000 ? 1000 : 60_000;
  return durationText(Math.max(unit, Math.round(ms / unit) * unit));
}

export function windowOf(config: Config, nowMs: number): WindowNow {
  if (config.windows.length === 0) return { kind: 'always' };
  const windows = config.windows.flatMap((text) => parseWindow(text) ?? []);
  return windowNow(windows, nowMs, config.time_zone);
}

/** The first moment from now on at which a window is open; now if one is, or if there are none. */
export function nextOpeningMs(config: Config, nowMs: number): number {
  const window = windowOf(config, nowMs);
  return window.kind === 'closed' ? Math.floor(nowMs / 60_000 + window.opensInMinutes) * 60_000 : nowMs;
}
