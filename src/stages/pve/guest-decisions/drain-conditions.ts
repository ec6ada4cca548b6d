/** Applies the maintenance windows and the blocking alerts to each guest of a drain, because a drain can last for hours. */
import { maxAlertWaitInStepMs } from '../../../engine/safety/alert-gate.ts';
import { findClosedWindowPause } from '../../../engine/safety/time-left.ts';
import type { DrainStep } from '../../../model/plan/step.ts';
import { end, requestPause, warn, type GuestAction, type GuestDecision } from './actions.ts';
import { mustWatchServers } from './ha-evacuation.ts';
import type { Situation } from './situation.ts';

/** The node could not be upgraded or rebooted anyway, so the run pauses without waiting for a guest that cannot leave yet. */
export function pauseIfWindowClosed({ node }: DrainStep, situation: Situation): GuestDecision | undefined {
  const pause = findClosedWindowPause(`the drain of ${node} was not finished`, situation.config, situation.timeline.nowMs);
  return pause && { actions: [requestPause(situation, pause)] };
}

/** Lets nothing begin while an alert in `alertmanager.wait_for` fires, and pauses the run if that lasts. */
export function waitForAlerts({ node }: DrainStep, situation: Situation): GuestDecision | undefined {
  const { nowMs, observed } = situation;
  const { alertHold, maintenanceHold } = situation.memory;
  const alert = observed.alert(node);
  if (alert === undefined) return alertHold && { actions: endHold(node, alertHold.warning) };
  const hold = alertHold ?? { sinceMs: nowMs, warning: `the drain is waiting for ${alert.waitingFor}` };
  if (nowMs - hold.sinceMs >= Math.min(alert.timeoutMs, maxAlertWaitInStepMs)) return { actions: [requestPause(situation, alert.pause)] };
  return end(
    { kind: 'waiting', waitingFor: alert.pause.reason.headline, progress: [mustWatchServers(node, situation) && nowMs] },
    // The wait does not count against the time that the HA manager gets, because the request for maintenance is not repeated meanwhile.
    { kind: 'remember', update: { alertHold: hold, maintenanceHold: { ...maintenanceHold, atMs: nowMs }, stall: undefined } },
    ...(alertHold === undefined ? [warn(node, hold.warning, alert.advice)] : []),
  );
}

function endHold(subject: string, takesBack: string): readonly GuestAction[] {
  const headline = 'the problem has cleared, and the run continues';
  return [
    { kind: 'remember', update: { alertHold: undefined } },
    { kind: 'journal', event: { type: 'warned', subject, headline, advice: '', takesBack } },
  ];
}
