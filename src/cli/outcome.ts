/** How a run ended, told to a person and to the shell. */
import { holdLine } from '../model/hold.ts';
import { isIncomplete } from '../gates/recovery.ts';
import { findingsText } from '../report/findings.ts';
import { statusJson, statusText } from '../report/status.ts';
import type { RunState } from '../run/state.ts';
import type { Outcome } from './actions.ts';
import { Exit, type ExitCode } from './exit-codes.ts';
import { plannedText } from './planned-text.ts';
import type { Session } from './session.ts';

export function exitOf(outcome: Outcome): ExitCode {
  switch (outcome.kind) {
    case 'finished':
      return exitOfFinished(outcome.state);
    case 'nothing-to-do':
    case 'leaving':
    case 'dry-run':
    case 'held':
    case 'wait-cancelled':
      return Exit.ok;
    case 'blocked':
      return Exit.blocked;
    case 'paused':
    case 'needs-operator':
      return Exit.paused;
    case 'abandoned':
      return outcome.state.loans.length === 0 ? Exit.ok : Exit.paused;
    case 'busy':
      return Exit.busy;
    default:
      return outcome satisfies never;
  }
}

export function exitOfFinished(state: Pick<RunState, 'nodesDone' | 'unhealthy'>): ExitCode {
  return isIncomplete(state) ? Exit.incomplete : Exit.ok;
}

/** Writes the answer to stdout. */
export function reportOutcome(session: Session, outcome: Outcome, json: boolean): ExitCode {
  const { kind, ...facts } = outcome;
  if (json) session.json({ outcome: kind, ...('state' in outcome ? statusJson(outcome.state) : facts) });
  else session.say(outcomeText(session, outcome));
  return exitOf(outcome);
}

function outcomeText(session: Session, outcome: Outcome): string {
  const options = session.textOptions();
  switch (outcome.kind) {
    case 'finished':
    case 'paused':
    case 'abandoned':
    case 'needs-operator':
      return statusText(outcome.state, outcome.state.lastAtMs, options);
    case 'leaving':
      return leavingText(outcome.state);
    case 'nothing-to-do':
      return plannedText(outcome.findings, outcome.plan, options);
    case 'blocked':
      return findingsText(outcome.findings, options);
    case 'busy':
      return `Nothing was started: ${outcome.holder} holds the cluster.`;
    case 'held':
      return holdLine(outcome.hold);
    case 'wait-cancelled':
      return 'Nothing was started: the wait was cancelled.';
    case 'dry-run':
      return `${plannedText(outcome.findings, outcome.plan, options)}\nDry run: nothing was changed. Package lists were not refreshed either: more may be pending.`;
    default:
      return outcome satisfies never;
  }
}

export function leavingText(state: RunState): string {
  return `${state.node} reboots now, which ends this session. The run continues by itself; when it is back: proxroll status`;
}

/** As far as the journal tells; a process that was started by that very boot has another boot id. */
export function ownNodeReboots({ steps, node, bootId }: RunState): boolean {
  return [...steps.values()].some(
    (state) =>
      state.status === 'in-flight' && state.step.kind === 'reboot' && state.step.node === node && state.remembered['bootId'] === bootId,
  );
}
