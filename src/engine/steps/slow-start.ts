/** Warns when a step cannot start because its machine is slow to respond. Without the warning, the journal would show nothing. */
import { formatDuration } from '../../model/text/format.ts';
import type { Step } from '../../model/plan/step.ts';
import type { RunContext } from '../context/run-context.ts';
import { hostReachableAgainMessage, retractRunWarning, type WarningEvent } from '../waiting/unresponsive-hosts.ts';
import { startTimer } from '../waiting/background.ts';

/** The delay before the warning. A timer triggers the warning, because a single query can hang for minutes on an overloaded machine. */
const warnAfterMs = 30_000;

export interface SlowStepStartMonitor {
  noteFailure(error: Error): void;
  /** Call this when the machine has responded. It stops the timer and retracts the warning if one was issued. */
  answered(): Promise<void>;
  /** Stops the timer without retracting a warning that was already issued. */
  stop(): Promise<void>;
}

export function startSlowStepStartWarningTimer({ machine }: Step, context: RunContext): SlowStepStartMonitor {
  const timer = new AbortController();
  let reason = 'it may be overloaded';
  let warning: WarningEvent | undefined;
  const warned = startTimer(context.runtime.ports.clock, warnAfterMs, timer.signal).then(async (isDue) => {
    if (!isDue) return;
    const headline = `the run has waited ${formatDuration(warnAfterMs)} for this machine to respond, and cannot start the next step yet: ${reason}`;
    warning = { type: 'warned', subject: machine, headline, advice: `check the load and the console of ${machine}` };
    await context.record(warning);
  });
  // This only prevents an unhandled rejection. If writing the warning to the journal fails, `stop` rethrows the error.
  warned.catch(() => undefined);
  const stop = async () => {
    // Stryker disable next-line StringLiteral: nothing reads the reason; without one, `abort` would create a DOMException.
    timer.abort('stopped');
    await warned;
  };
  return {
    noteFailure: ({ message }) => (reason = message),
    answered: async () => {
      await stop();
      warning = await retractRunWarning(warning, hostReachableAgainMessage, context);
    },
    stop,
  };
}
