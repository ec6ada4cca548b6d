/** Describes what the CLI actions need from the process that hosts them. */
import type { GlobalCliOptions } from '../interfaces.ts';
import type { RunListener } from '../../notifications/run-listener.ts';

export interface CliActionDependencies {
  /** Removes every known secret from a text before it is saved in a report. */
  readonly redact: (text: string) => string;
  readonly globals: GlobalCliOptions;
  /**
   * Returns a signal that aborts on SIGTERM. After this call, SIGTERM no longer ends the process, so the caller must watch the signal and
   * shut down by itself.
   */
  readonly getStopSignal: () => AbortSignal;
  /**
   * Says who started this process: a user name, or the timer. The field is undefined if this process is the systemd service and was started
   * by a command such as `proxroll run`.
   */
  readonly caller?: string;
  readonly setServiceStatus: (text: string) => void;
  /** Logs a problem that does not change the outcome of the command. */
  readonly warn: (text: string) => void;
  readonly listener: RunListener;
  /** True if the owner wants the file for node_exporter's textfile collector, and its folder exists. */
  readonly writesMetricsFile?: boolean;
  /**
   * Writes the metrics file for node_exporter's textfile collector. Returns the file's path, or `undefined` if its folder does not exist.
   */
  readonly writeTextfile: (text: string) => Promise<string | undefined>;
  readonly serveMetrics: (
    address: string,
    text: () => Promise<string>,
  ) => Promise<{ readonly address: string; readonly close: () => Promise<void> }>;
}
