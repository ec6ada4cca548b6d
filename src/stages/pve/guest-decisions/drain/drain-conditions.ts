/** Applies the maintenance windows, the blocking alerts and the health of the nodes to each guest of a drain, which can last for hours. */
import { maxAlertWaitInStepMs } from '../../../../engine/disruptions/alert-gate.ts';
import { findClosedWindowPause } from '../../../../engine/time-budget/time-left.ts';
import type { DrainStep } from '../../../../model/plan/step.ts';
import { end, requestPause, warn, type GuestAction, type GuestDecision } from '../actions.ts';
import { mustWatchServers } from './ha-evacuation.ts';
import type { Situation } from '../situation.ts';

/** The node could not be upgraded or rebooted anyway, so the run pauses without waiting for a guest that cannot leave yet. */
export function pauseIfWindowClosed({ machine: node }: DrainStep, situation: Situation): GuestDecision | undefined {
  const pause = findClosedWindowPause(`the drain of ${node} was not finished`, situation.config, situation.timeline.nowMs);
  return pause && { actions: [requestPause(situation, pause)] };
}

/** Lets nothing begin while an alert in `alertmanager.wait_for` fires or a patched node is worse, and pauses the run if that lasts. */
export function waitForObstacles({ machine: node }: DrainStep, situation: Situation): GuestDecision | undefined {
  const { nowMs, observed } = situation;
  const { obstacleHold, maintenanceHold } = situation.memory;
  const obstacle = observed.obstacle(node);
  if (obstacle === undefined) return obstacleHold && { actions: endHold(node, obstacleHold.warning) };
  const hold = obstacleHold ?? { sinceMs: nowMs, warning: `the drain is waiting for ${obstacle.waitingFor}` };
  if (nowMs - hold.sinceMs >= Math.min(obstacle.timeoutMs, maxAlertWaitInStepMs))
    return { actions: [requestPause(situation, obstacle.pause)] };
  return end(
    { kind: 'waiting', waitingFor: obstacle.pause.reason.headline, progress: [mustWatchServers(node, situation) && nowMs] },
    // The wait does not count against the time that the HA manager gets, because the request for maintenance is not repeated meanwhile.
    { kind: 'remember', update: { obstacleHold: hold, maintenanceHold: { ...maintenanceHold, atMs: nowMs }, stall: undefined } },
    ...(obstacleHold === undefined ? [warn(node, hold.warning, obstacle.advice)] : []),
  );
}

function endHold(subject: string, takesBack: string): readonly GuestAction[] {
  const headline = 'the problem has cleared, and the run continues';
  return [
    { kind: 'remember', update: { obstacleHold: undefined } },
    { kind: 'journal', event: { type: 'warned', subject, headline, advice: '', takesBack } },
  ];
}
