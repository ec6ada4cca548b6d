/** Benchmarks return measurements with optional budgets. Exceeding a budget is printed but never fails the benchmark. */

export interface Measurement {
  readonly what: string;
  /** The value as it is printed, including its unit, such as `2.1 s`. */
  readonly measured: string;
  readonly budget?: MeasurementBudget;
}

/** The limit for a measurement. `text` is the limit as it is printed, and `kept` is true if the measurement is within it. */
export interface MeasurementBudget {
  readonly text: string;
  readonly kept: boolean;
}

export interface Benchmark {
  readonly name: string;
  /** A one-line description of what the benchmark measures. */
  readonly about: string;
  /**
   * @param args The command-line arguments after the benchmark's name.
   * @param size `tiny` only verifies that the benchmark runs; its results are meaningless.
   */
  measure(args: readonly string[], size: 'whole' | 'tiny'): Promise<readonly Measurement[]>;
}

export function buildMaxBudget(value: number, limit: number, text: string): MeasurementBudget {
  return { text: `at most ${text}`, kept: value <= limit };
}

/** Formats measurements as columns of label, value and budget, and marks each one that misses its budget. */
export function formatMeasurements(figures: readonly Measurement[]): string {
  const widest = (cells: readonly string[]) => Math.max(0, ...cells.map((cell) => cell.length));
  const what = widest(figures.map((figure) => figure.what));
  const measured = widest(figures.map((figure) => figure.measured));
  const line = (figure: Measurement) => {
    const { budget } = figure;
    const budgetText = budget === undefined ? '' : `  ${budget.text}${budget.kept ? '' : ': MISSED'}`;
    return `  ${figure.what.padEnd(what)}  ${figure.measured.padStart(measured)}${budgetText}`.trimEnd();
  };
  return figures.map(line).join('\n');
}

export function computeMedian(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
}

export function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

export function formatMebibytes(bytes: number): string {
  return `${(bytes / 1024 ** 2).toFixed(1)} MiB`;
}
