/** Holds back the work on nodes while one of the alerts in `alertmanager.wait_for` fires. */
import { getAlertmanagerConfig } from '../../config/sections/alertmanager.ts';
import { judgeAlertmanager, judgeAlertsDuringOutage, knowsAllAlerts } from '../../gates/alertmanager/alerts.ts';
import { PauseError } from '../../model/run/pause.ts';
import { listGuestsAwaitingStart } from '../../model/run/temporary-change.ts';
import { readAlertmanagerFacts } from '../alertmanager/connection.ts';
import { listSilenceChanges } from '../alertmanager/silences.ts';
import { listActiveGuestMoves } from '../journal/run-state.ts';
import type { RunContext } from '../context/run-context.ts';
import { minutesToMs } from '../waiting/step-timeouts-and-attempts.ts';
import type { Obstacle } from './obstacles.ts';
import type { DesiredSilence } from '../../model/run/silence.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

/** Alertmanager may run in a guest that the previous node's reboot has restarted, so it gets some time to come back. */
const unreachableTimeoutMs = 10 * 60_000;
/** A pause starts the stopped guests again, so it comes sooner while guests are down. */
const outageTimeoutMs = 2 * 60_000;
/** A step that has begun must end or pause near its deadline, so it cannot wait for an alert as long as one that has not. */
export const maxAlertWaitInStepMs = 10 * 60_000;

declare module '../context/per-run-state.ts' {
  interface PerRunState {
    /**
     * How many operations on guests the run had finished when Alertmanager last answered. Until the next one begins, it is known not to
     * depend on a guest that is down.
     */
    guestOperationsAtAlertAnswer?: number;
  }
}

/**
 * Returns `undefined` if the alerts allow work on a node.
 *
 * @param areGuestsDown - True if the run has shut guests down for the work that is about to continue.
 */
export async function findAlertObstacle(areGuestsDown: boolean, context: RunContext): Promise<Obstacle | undefined> {
  const { runtime } = context;
  const settings = getAlertmanagerConfig(runtime.config);
  if (settings === undefined || settings.wait_for.length === 0) return undefined;
  const run = context.state();
  const operations = listActiveGuestMoves(run).length === 0 ? run.guests.length : undefined;
  const facts = await readAlertmanagerFacts(settings.wait_for, runtime, areGuestsDown ? listSilencesOfStoppedGuests(context) : undefined);
  if (operations !== undefined && knowsAllAlerts(facts)) context.perRun.guestOperationsAtAlertAnswer = operations;
  const mayBeDownWithGuest = areGuestsDown && context.perRun.guestOperationsAtAlertAnswer !== run.guests.length;
  const blocker = mayBeDownWithGuest ? judgeAlertsDuringOutage(facts) : judgeAlertmanager(settings, facts);
  if (blocker === undefined) return undefined;
  const { headline, evidence, advice } = blocker;
  const timeoutMs = facts.known ? minutesToMs(runtime.config.deadlines.drain) : unreachableTimeoutMs;
  return {
    kind: facts.known ? 'alert' : 'alertmanager',
    waitingFor: `this problem to clear: ${headline}`,
    advice,
    timeoutMs: areGuestsDown ? outageTimeoutMs : timeoutMs,
    pause: new PauseError('check.blocked', { headline, evidence, advice: rich`${advice}; then: ${cmd`proxroll resume`}` }),
  };
}

function listSilencesOfStoppedGuests(context: RunContext): readonly DesiredSilence[] {
  const titles = listGuestsAwaitingStart(context.state().temporaryChanges).map(({ title }) => title);
  return listSilenceChanges(context)
    .filter(({ subject }) => titles.includes(subject))
    .flatMap(({ silences }) => silences);
}

/** Returns true if the run has shut down a guest for this node, and has not started it again yet. */
export function areGuestsDownForNode(node: string, context: RunContext): boolean {
  const changes = context
    .state()
    .temporaryChanges.filter((change) => 'home' in change && [change.home, 'onBehalfOf' in change && change.onBehalfOf].includes(node));
  return listGuestsAwaitingStart(changes).some((change) => change.kind !== 'guest-left' && !('keepsRunning' in change));
}
