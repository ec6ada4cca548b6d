/** Turns the outcome of a run into output for the user and an exit code for the shell. */
import { formatHoldBlock } from '../../report/status/hold-status.ts';
import { formatFindings } from '../../report/plan/findings.ts';
import { buildRunStatusJson } from '../../report/status/status.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { RunCommandOutcome } from '../interfaces.ts';
import { Exit, type ExitCode } from '../errors/exit-codes.ts';
import { formatPlanWithFindings } from './plan-output.ts';
import type { CliSession } from '../session.ts';
import { hasRunFailures } from '../../engine/outcome/outcome.ts';
import { notStartedOutput, runStatusOutput } from '../json/status.ts';
import { formatRunResult } from './run-result.ts';

export function getOutcomeExitCode(outcome: RunCommandOutcome): ExitCode {
  switch (outcome.kind) {
    case 'finished':
      return getFinishedRunExitCode(outcome.state);
    case 'nothing-to-do':
    case 'leaving':
    case 'dry-run':
    case 'held':
    case 'wait-cancelled':
    case 'not-due':
      return Exit.ok;
    case 'blocked':
      return Exit.blocked;
    case 'paused':
    case 'needs-operator':
      return Exit.paused;
    case 'abandoned':
      if (outcome.state.postponed !== undefined) return getPostponedRunExitCode(outcome.state);
      return outcome.state.temporaryChanges.length === 0 ? Exit.ok : Exit.paused;
    case 'busy':
      return Exit.busy;
    default:
      return outcome satisfies never;
  }
}

export function getFinishedRunExitCode(state: Pick<RunState, 'nodesDone' | 'unhealthy'>): ExitCode {
  return hasRunFailures(state) ? Exit.incomplete : Exit.ok;
}

/** A run that has no plan has changed nothing, like one that was refused. */
export function getPostponedRunExitCode({ plan }: RunState): ExitCode {
  return plan === undefined ? Exit.blocked : Exit.incomplete;
}

/** Prints the outcome to stdout and returns the exit code. */
export function printRunOutcome(session: CliSession, outcome: RunCommandOutcome, json: boolean): ExitCode {
  if (json) printRunOutcomeJson(session, outcome);
  else session.print(formatRunOutcome(session, outcome));
  return getOutcomeExitCode(outcome);
}

function printRunOutcomeJson(session: CliSession, outcome: RunCommandOutcome): void {
  if (!('state' in outcome)) {
    const { kind, ...facts } = outcome;
    return session.printJson(notStartedOutput, { ...facts, outcome: kind });
  }
  const status = buildRunStatusJson(outcome.state);
  // The outcome of a run that has reached its end says more than `finished`.
  session.printJson(runStatusOutput, outcome.kind === 'finished' ? status : { ...status, outcome: outcome.kind }, outcome.state);
}

function formatRunOutcome(session: CliSession, outcome: RunCommandOutcome): string {
  const options = session.textOptions();
  switch (outcome.kind) {
    case 'finished':
    case 'paused':
    case 'abandoned':
    case 'needs-operator':
      return formatRunResult(outcome.state, options);
    case 'leaving':
      return formatLocalRebootNotice(outcome.state);
    case 'nothing-to-do':
      return formatPlanWithFindings(outcome.findings, outcome.plan, options);
    case 'blocked':
      return formatFindings(outcome.findings, options);
    case 'busy':
      return `Nothing was started: ${outcome.holder} holds the cluster lock.`;
    case 'held':
      return formatHoldBlock(outcome.hold, options);
    case 'wait-cancelled':
      return 'Nothing was started: the scheduled run was cancelled while it was waiting to start.';
    case 'not-due':
      return 'Nothing was started: no schedule is due.';
    case 'dry-run':
      return `${formatPlanWithFindings(outcome.findings, outcome.plan, options)}\nDry run: nothing was changed. Package lists were not refreshed, so more updates may be pending.`;
    default:
      return outcome satisfies never;
  }
}

export function formatLocalRebootNotice(state: RunState): string {
  return `${state.node} is rebooting, which ends this session. The run continues automatically; check it afterwards: proxroll status`;
}

/**
 * Returns true if the journal shows a reboot of the local node in progress. Once the run has resumed after that reboot, the boot id differs
 * and the result is false.
 */
export function isLocalNodeRebooting({ steps, node, bootId }: RunState): boolean {
  return [...steps.values()].some(
    (state) =>
      state.status === 'in-flight' && state.step.kind === 'reboot' && state.step.machine === node && state.remembered['bootId'] === bootId,
  );
}
