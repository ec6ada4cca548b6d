/** Warns when a step cannot start because its machine is slow to respond. Without the warning, the journal would show nothing. */
import { formatDuration } from '../../model/text/format.ts';
import type { Step } from '../../model/plan/step.ts';
import type { RunContext } from '../run-context.ts';
import { hostReachableAgainMessage, withdrawWarning, type WarningEvent } from './unresponsive-hosts.ts';

/** The warning comes from a timer, because a single query can hang for minutes on an overloaded machine. */
const warnAfterMs = 30_000;

export interface SlowStepStartWatch {
  noteFailure(error: Error): void;
  /** Stops the watch and withdraws its warning. */
  answered(): Promise<void>;
  /** Stops the watch and leaves its warning in place. */
  stop(): Promise<void>;
}

export function watchForSlowStepStart({ node }: Step, context: RunContext): SlowStepStartWatch {
  const timer = new AbortController();
  let reason = 'it may be overloaded';
  let warning: WarningEvent | undefined;
  const warned = context.runtime.ports.clock.sleep(warnAfterMs, timer.signal).then(async () => {
    if (timer.signal.aborted) return;
    const what = `the run has waited ${formatDuration(warnAfterMs)} for this machine to respond, and cannot start the next step yet: ${reason}`;
    warning = { type: 'warned', subject: node, what, next: `check the load and the console of ${node}` };
    await context.record(warning);
  });
  // A failure to write the journal is thrown by `stop`.
  warned.catch(() => undefined);
  const stop = async () => {
    timer.abort('stopped');
    await warned;
  };
  return {
    noteFailure: ({ message }) => (reason = message),
    answered: async () => {
      await stop();
      warning = await withdrawWarning(warning, hostReachableAgainMessage, context);
    },
    stop,
  };
}
