/** Holds back a node while one of the alerts in `alertmanager.wait_for` fires. */
import { getAlertmanagerConfig } from '../../../config/sections/alertmanager.ts';
import { readAlertmanagerFacts } from '../../../engine/alertmanager/connection.ts';
import { CancelRequestedError, createUserRequestedPauseError } from '../../../engine/lifecycle/control-requests.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import { judgeAlertmanager } from '../../../gates/alerts.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { formatDuration } from '../../../model/text/format.ts';
import { assertEnoughTimeToPatchNode } from './time-budget.ts';

const pollMs = 10_000;
/** Alertmanager may run in a guest that the previous node's reboot has restarted, so it gets some time to come back. */
const unreachableTimeoutMs = 10 * 60_000;

/**
 * Waits until Alertmanager confirms that no alert listed in `alertmanager.wait_for` is firing, for at most `deadlines.drain`.
 *
 * @param beganMs - When the run began to wait for this node, by the monotonic clock.
 * @returns True if the run had to wait, in which case the results of earlier checks are out of date.
 * @throws PauseError or CancelRequestedError.
 */
export async function waitForAlertsToClear(node: string, beganMs: number, context: RunContext): Promise<boolean> {
  const { config, ports } = context.runtime;
  const settings = getAlertmanagerConfig(config);
  if (settings === undefined || settings.wait_for.length === 0) return false;
  const untilMs = beganMs + minutesToMs(config.deadlines.drain);
  let answeredMs = ports.clock.elapsed();
  for (let reported: string | undefined; ;) {
    const facts = await readAlertmanagerFacts(settings.wait_for, context.runtime);
    const blocker = judgeAlertmanager(settings, facts);
    if (blocker === undefined) return reported !== undefined;
    const { what, seen, next } = blocker;
    if (facts.known) answeredMs = ports.clock.elapsed();
    const leftMs = (facts.known ? untilMs : answeredMs + unreachableTimeoutMs) - ports.clock.elapsed();
    if (leftMs <= 0) throw new PauseError('check.blocked', { what, seen, next: `${next}; then: proxroll resume` });
    if (what !== reported) {
      const limit = formatDuration(Math.ceil(leftMs / 60_000) * 60_000);
      await context.record({ type: 'warned', subject: node, what: `waiting up to ${limit} for this problem to clear: ${what}`, next });
    }
    reported = what;
    await ports.clock.sleep(pollMs, context.stop);
    const request = await context.readControlRequest();
    if (request === 'stop') throw new CancelRequestedError(`asked to stop while waiting for this problem to clear: ${what}`);
    if (request !== 'nothing' || context.stop.aborted)
      throw createUserRequestedPauseError(`the run was waiting for this problem to clear: ${what}`);
    await assertEnoughTimeToPatchNode(node, context);
  }
}
