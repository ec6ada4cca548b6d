/** The live view of a run in a terminal, redrawn in place; without a terminal, plain lines. */
import type { ProgressByStep } from '../../model/run/progress.ts';
import type { JournalEntry } from '../../model/run/event.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { formatTimeWithSeconds } from '../terminal/time-format.ts';
import { renderLiveFrame } from './live-frame.ts';
import { buildMachineStatusRows } from './machine-rows.ts';
import { formatExpectedEnd, computeRunProgress, formatRunProgress } from './progress.ts';
import { createColourizer, type Terminal } from '../terminal/terminal.ts';
import { formatRunLogLines } from '../../logging/run-log.ts';

/** @returns the view that suits the terminal */
export function createRunView(terminal: Terminal, debug: boolean): RunView {
  return terminal.isTerminal ? new LiveView(terminal, debug) : createPlainLogView(terminal, debug);
}

/** The lines of the log with their time, and between nodes how far the run is. */
export function createPlainLogView(terminal: Terminal, debug: boolean): RunView {
  const paint = createColourizer(terminal.colour);
  let earlier: readonly RunState[] = [];
  return {
    showEntry({ event, at }, state) {
      for (const { level, text } of formatRunLogLines(event, state, debug))
        terminal.write(`${formatTimeWithSeconds(at)}  ${level === 'info' ? text : paint(level === 'err' ? 'red' : 'yellow', text)}\n`);
      if (event.type !== 'node.done') return;
      const progress = computeRunProgress(state, buildMachineStatusRows(state), at, earlier);
      if (progress.nodesDone < progress.nodes)
        terminal.write(`${formatTimeWithSeconds(at)}  ${formatRunProgress(progress)}; ${formatExpectedEnd(progress)}\n`);
    },
    setEarlierRuns: (runs) => {
      earlier = runs;
    },
    tick: () => undefined,
    end: () => undefined,
  };
}

/** Lines that are kept for the lower part of the frame: more than any screen shows. */
const maxBufferedLines = 50;

/** Redraws only what changed: at most one write for each event and each tick. */
export class LiveView implements RunView {
  #state: RunState | undefined;
  #earlier: readonly RunState[] = [];
  #doing: ProgressByStep = {};
  #lines: string[] = [];
  #nowMs = 0;
  #shown: readonly string[] = [];
  readonly #leave: () => void;

  constructor(
    private readonly terminal: Terminal,
    private readonly debug = false,
  ) {
    this.#leave = terminal.onResize(() => this.#draw(true));
  }

  showEntry(entry: JournalEntry, state: RunState): void {
    this.#state = state;
    this.#nowMs = Math.max(this.#nowMs, entry.at);
    const lines = formatRunLogLines(entry.event, state, this.debug).map(({ text }) => `${formatTimeWithSeconds(entry.at)}  ${text}`);
    this.#lines = [...this.#lines, ...lines].slice(-maxBufferedLines);
    this.#draw(false);
  }

  setEarlierRuns(earlier: readonly RunState[]): void {
    this.#earlier = earlier;
    this.#draw(false);
  }

  tick(nowMs: number): void {
    this.#nowMs = nowMs;
    this.#draw(false);
  }

  setStepProgress(now: ProgressByStep): void {
    this.#doing = now;
  }

  end(): void {
    this.#leave();
  }

  #draw(resized: boolean): void {
    if (this.#state === undefined) return;
    const columns = this.terminal.columns();
    const size = { columns, rows: this.terminal.rows(), colour: this.terminal.colour };
    const lines = renderLiveFrame({ ...this.#state, doing: this.#doing }, this.#lines, this.#nowMs, size, this.#earlier);
    if (!resized && lines.join('\n') === this.#shown.join('\n')) return;
    this.terminal.write(`${this.#upToTop(columns)}${lines.map((line) => `${line}\n`).join('')}`);
    this.#shown = lines;
  }

  /**
   * Back to the first line of what is shown and clears from there. On a screen of its own that is the top, wherever a change of size has left the
   * cursor; elsewhere a terminal made narrower has broken our lines into more.
   */
  #upToTop(columns: number): string {
    if (this.terminal.hasAlternateScreen === true) return '\u001b[H\u001b[J';
    const lengths = this.#shown.map((line) => line.replaceAll(/\u001b\[\d+m/g, '').length);
    const height = lengths.reduce((sum, length) => sum + Math.max(1, Math.ceil(length / columns)), 0);
    return height === 0 ? '' : `\u001b[${height}A\r\u001b[J`;
  }
}

export interface RunView {
  /** One more entry is in the journal. @param state with it */
  showEntry(entry: JournalEntry, state: RunState): void;
  /** Time has passed. @param nowMs by the clock that the run lives by, which in the demo is not ours */
  tick(nowMs: number): void;
  /** Runs before this one, that tell how long things usually take. */
  setEarlierRuns?(earlier: readonly RunState[]): void;
  /** What goes on within the steps; shown from the next tick on. */
  setStepProgress?(now: ProgressByStep): void;
  /** Nothing more will come; the screen is left as it is. */
  end(): void;
}

const enterAlternateScreen = '\u001b[?1049h\u001b[H';
const leaveAlternateScreen = '\u001b[?1049l';

/**
 * A view on a screen of its own: once it ends, the terminal shows what was there before.
 * @returns the view itself where the terminal has no second screen
 */
export function withAlternateScreen(terminal: Terminal, view: RunView): RunView {
  if (terminal.hasAlternateScreen !== true) return view;
  let stage: 'before' | 'on' | 'over' = 'before';
  return {
    showEntry: (entry, state) => {
      if (stage === 'over') return;
      // Not before there is something to see.
      if (stage === 'before') terminal.write(enterAlternateScreen);
      stage = 'on';
      view.showEntry(entry, state);
    },
    tick: (nowMs) => {
      if (stage !== 'over') view.tick(nowMs);
    },
    setEarlierRuns: (earlier) => {
      if (stage !== 'over') view.setEarlierRuns?.(earlier);
    },
    setStepProgress: (now) => view.setStepProgress?.(now),
    end: () => {
      view.end();
      if (stage === 'on') terminal.write(leaveAlternateScreen);
      stage = 'over';
    },
  };
}
