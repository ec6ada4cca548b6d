/** Decides how an error is handled: by pausing the run, by skipping one machine, or by reporting a bug. */
import { CommandFailedError, UnparsableOutputError } from '../../clients/core/command.ts';
import { WebServiceError } from '../../clients/core/web-service.ts';
import { getPauseCodeProperties, PauseError, type PauseReason } from '../../model/run/pause.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import { ShellError } from '../../ports/shell.ts';
import { DiskFullError } from '../../ports/store.ts';
import type { RunContext } from '../context/run-context.ts';
import { ProcessStoppedError, CancelRequestedError } from '../requests/control-requests.ts';
import { isTransientError } from './transient-errors.ts';
import { createUnresponsiveHostPause } from '../waiting/unresponsive-hosts.ts';
import type { Runtime } from '../context/runtime.ts';
import { getStepHandler } from '../waiting/step-timeouts-and-attempts.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

/** Returns the pause for an error, or `undefined` if the error is a bug. */
export function convertErrorToPause(error: unknown, context: RunContext): PauseError | undefined {
  if (error instanceof PauseError) return error;
  if (error instanceof ProcessStoppedError)
    return createStoppedPause(`${describeInterruptedStep(error, context)}${formatStoppedGuests(context)}`);
  if (!isTransientError(error)) return undefined;
  if (context.stop.aborted) return createStoppedPause(`the run was interrupted while reading the cluster state (${error.message})`);
  if (error instanceof UnparsableOutputError)
    return new PauseError('foreign.unparsable', {
      headline: `${error.host} returned output that proxroll cannot parse`,
      evidence: error.message,
      advice: (retry) => rich`run the command manually and check its output, then: ${retry}`,
    });
  const host = error instanceof ShellError || error instanceof CommandFailedError ? error.host : context.hosts.own;
  return createUnresponsiveHostPause(host, error, '');
}

function createStoppedPause(evidence: string): PauseError {
  return new PauseError('asked', { headline: 'the run was asked to stop', evidence, advice: rich`continue with: ${cmd`proxroll resume`}` });
}

function describeInterruptedStep({ step }: ProcessStoppedError, { runtime, state }: RunContext): string {
  if (step === undefined)
    return 'the run was executing a hook; if the hook command has already started, it will continue in the background';
  const { id, kind } = step;
  if (state().steps.get(id)?.status === 'waiting') return `${id} has not been started`;
  if (getStepHandler(step, runtime.stages).traits.runsDetached === true)
    return `${id} is still running and will continue in the background`;
  // The message is conditional, because the reboot step may have been stopped during its checks, before it sent the reboot command.
  if (kind === 'reboot') return `the run is at step ${id}; if the reboot was already requested, it will still happen`;
  return `the run is at step ${id}; running tasks will finish, and no new ones are started`;
}

/** Lists the guests that the run has shut down, because they stay down until the run is resumed. */
function formatStoppedGuests(context: RunContext): string {
  const titles = context.state().temporaryChanges.flatMap((change) => (change.kind === 'guest-stopped' ? [change.title] : []));
  return titles.length === 0 ? '' : `; stopped until the run continues: ${titles.join(', ')}`;
}

/** Returns the result of `work`, or the reason to skip the machine if it fails. Errors that affect the whole run are rethrown. */
export async function runOrReturnSkipReason<T>(
  machine: string,
  runtime: Pick<Runtime, 'onBug'>,
  work: () => T | Promise<T>,
): Promise<T | Required<Pick<SkipReason, 'blocker' | 'why' | 'remedy'>>> {
  try {
    return await work();
  } catch (error) {
    if (affectsWholeRun(error)) throw error;
    const { headline, evidence, advice } = error instanceof PauseError ? error.reason : describeError(machine, error, runtime);
    return { blocker: 'unreadable', why: `${headline}: ${evidence}`, remedy: advice };
  }
}

/**
 * Converts any error, even an unexpected one, to a `PauseError` that fails only this machine. Errors that affect the whole run are
 * rethrown.
 */
export function toMachineFailure(machine: string, error: unknown, context: RunContext): PauseError {
  if (affectsWholeRun(error)) throw error;
  const pause =
    convertErrorToPause(error, context) ??
    new PauseError('foreign.unparsable', describeError(machine, error, context.runtime), { cause: error });
  if (affectsWholeRun(pause)) throw error;
  return pause;
}

function affectsWholeRun(error: unknown): boolean {
  if (error instanceof PauseError) return getPauseCodeProperties(error.code).affectsWholeRun === true;
  return error instanceof ProcessStoppedError || error instanceof CancelRequestedError || error instanceof DiskFullError;
}

const maxMessageLength = 300;

function describeError(machine: string, error: unknown, { onBug }: Pick<Runtime, 'onBug'>): PauseReason {
  const message = error instanceof Error ? error.message : String(error);
  const evidence = message.length > maxMessageLength ? `${message.slice(0, maxMessageLength)}…` : message;
  if (error instanceof WebServiceError)
    return { headline: `a request to ${machine} failed`, evidence, advice: error.advice || `check ${machine}` };
  if (isTransientError(error)) return { headline: `${machine} did not respond as expected`, evidence, advice: `check ${machine}` };
  onBug?.(machine, error);
  return {
    headline: `proxroll hit an internal error while working on ${machine}`,
    evidence: error instanceof Error ? `${error.name}: ${evidence}` : evidence,
    advice: 'report it to the maintainers of proxroll, and include the output of the same command with --debug',
  };
}
