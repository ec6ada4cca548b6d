/** Shows the progress of a run. On a terminal the view is redrawn in place; otherwise plain log lines are printed. */
import type { ProgressByStep } from '../../model/run/progress.ts';
import type { JournalEntry } from '../../model/run/event.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { formatTimeWithSeconds } from '../../report/terminal/time-format.ts';
import { renderLiveViewFrame } from '../../report/status/live-frame.ts';
import { buildMachineStatusRows } from '../../report/status/machine-rows.ts';
import { formatEstimatedRunEndTime, computeRunProgress, formatRunProgress } from '../../report/status/progress.ts';
import { createColourizer, type Terminal } from '../../report/terminal/terminal.ts';
import { formatProgressLines } from '../../logging/progress-lines.ts';

/** Creates the live view for a terminal, and the plain log view for a pipe or a file. */
export function createRunView(terminal: Terminal, debug: boolean): RunView {
  return terminal.isTerminal ? new LiveRunView(terminal, debug) : createPlainLogView(terminal, debug);
}

/** Prints timestamped log lines, and the overall progress after each machine. */
export function createPlainLogView(terminal: Terminal, debug: boolean): RunView {
  const colourize = createColourizer(terminal.colour);
  let earlierRuns: readonly RunState[] = [];
  return {
    showEntry({ event, at }, state) {
      for (const { level, text } of formatProgressLines(event, state, debug))
        terminal.write(`${formatTimeWithSeconds(at)}  ${level === 'info' ? text : colourize(level === 'err' ? 'red' : 'yellow', text)}\n`);
      if (event.type !== 'node.done') return;
      const progress = computeRunProgress(state, buildMachineStatusRows(state), at, earlierRuns);
      if (progress.nodesDone < progress.nodes)
        terminal.write(`${formatTimeWithSeconds(at)}  ${formatRunProgress(progress)}; ${formatEstimatedRunEndTime(progress)}\n`);
    },
    setEarlierRuns: (runs) => {
      earlierRuns = runs;
    },
    tick: () => undefined,
    end: () => undefined,
  };
}

/** The number of recent log lines to keep, which is more than the live view ever displays. */
const maxBufferedLines = 50;

/** Redraws the run's status in place on a terminal, at most once per event or tick, and only if the content has changed. */
export class LiveRunView implements RunView {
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
    const lines = formatProgressLines(entry.event, state, this.debug).map(({ text }) => `${formatTimeWithSeconds(entry.at)}  ${text}`);
    this.#lines = [...this.#lines, ...lines].slice(-maxBufferedLines);
    this.#draw(false);
  }

  showNotice(text: string): void {
    this.#lines = [...this.#lines, `${formatTimeWithSeconds(this.#nowMs)}  ${text}`].slice(-maxBufferedLines);
    this.#draw(false);
  }

  setEarlierRuns(earlierRuns: readonly RunState[]): void {
    this.#earlier = earlierRuns;
    this.#draw(false);
  }

  tick(nowMs: number): void {
    this.#nowMs = nowMs;
    this.#draw(false);
  }

  setStepProgress(progress: ProgressByStep): void {
    this.#doing = progress;
  }

  end(): void {
    this.#leave();
  }

  #draw(resized: boolean): void {
    if (this.#state === undefined) return;
    const columns = this.terminal.columns();
    const size = { columns, rows: this.terminal.rows(), colour: this.terminal.colour };
    const lines = renderLiveViewFrame({ ...this.#state, doing: this.#doing }, this.#lines, this.#nowMs, size, this.#earlier);
    if (!resized && lines.join('\n') === this.#shown.join('\n')) return;
    this.terminal.write(`${this.#upToTop(columns)}${lines.map((line) => `${line}\n`).join('')}`);
    this.#shown = lines;
  }

  /**
   * Returns the escape sequence that erases the previously drawn status.
   *
   * On the alternate screen, the status always starts at the top. On the normal screen, the cursor moves up by the number of rows drawn.
   * That number grows if the terminal was made narrower and has wrapped long lines.
   */
  #upToTop(columns: number): string {
    if (this.terminal.hasAlternateScreen === true) return '\u001b[H\u001b[J';
    const lengths = this.#shown.map((line) => line.replaceAll(/\u001b\[\d+m/g, '').length);
    const height = lengths.reduce((sum, length) => sum + Math.max(1, Math.ceil(length / columns)), 0);
    return height === 0 ? '' : `\u001b[${height}A\r\u001b[J`;
  }
}

export interface RunView {
  /**
   * Shows a new journal entry.
   *
   * @param state - The run's state after this entry was applied.
   */
  showEntry(entry: JournalEntry, state: RunState): void;
  /**
   * Updates the elapsed times.
   *
   * @param nowMs - The time on the run's clock, which is simulated in the demo.
   */
  tick(nowMs: number): void;
  /** Adds a line that is not from the journal. Only a view that redraws its terminal has this method. */
  showNotice?(text: string): void;
  /** Provides the earlier runs from which end times are estimated. */
  setEarlierRuns?(earlierRuns: readonly RunState[]): void;
  /** Provides the progress within the running steps. It is shown from the next tick on. */
  setStepProgress?(progress: ProgressByStep): void;
  /** Stops updating the view and leaves the screen as it is. */
  end(): void;
}

const enterAlternateScreen = '\u001b[?1049h\u001b[H';
const leaveAlternateScreen = '\u001b[?1049l';

/**
 * Shows a view on the terminal's alternate screen, so that the previous contents come back when it ends.
 *
 * @returns The unchanged view if the terminal has no alternate screen.
 */
export function withAlternateScreen(terminal: Terminal, view: RunView): RunView {
  if (terminal.hasAlternateScreen !== true) return view;
  let stage: 'before' | 'on' | 'over' = 'before';
  return {
    showEntry: (entry, state) => {
      if (stage === 'over') return;
      // The terminal switches to the alternate screen only when the first journal entry arrives.
      if (stage === 'before') terminal.write(enterAlternateScreen);
      stage = 'on';
      view.showEntry(entry, state);
    },
    tick: (nowMs) => {
      if (stage !== 'over') view.tick(nowMs);
    },
    setEarlierRuns: (earlierRuns) => {
      if (stage !== 'over') view.setEarlierRuns?.(earlierRuns);
    },
    showNotice: (text) => {
      if (stage === 'on') view.showNotice?.(text);
    },
    setStepProgress: (progress) => view.setStepProgress?.(progress),
    end: () => {
      view.end();
      if (stage === 'on') terminal.write(leaveAlternateScreen);
      stage = 'over';
    },
  };
}
