/** Bridges the time in which no process executes a run, because the node that runs proxroll is rebooting or has just booted. */
import type { QueryResult } from '../../model/query-result.ts';
import type { CliActions } from '../interfaces.ts';
import { isLocalNodeRebooting } from '../output/run-outcome.ts';
import { readServiceActivity } from './service-activity.ts';
import type { CliSession } from '../session.ts';

/** SSH logins work early in a boot, whereas the run resumes only once Proxmox VE's services are up. */
const resumeTimeoutMs = 5 * 60_000;
const pollIntervalMs = 2000;

/** Returns whether the service is active. If the run is due to resume after the local node's reboot, it first waits for that. */
export async function waitForServiceAfterReboot(session: CliSession, actions: CliActions): Promise<QueryResult<boolean>> {
  const { clock } = session.environment;
  const deadlineMs = clock.elapsed() + resumeTimeoutMs;
  for (let polls = 0; ; polls++) {
    const activity = await readServiceActivity(actions);
    if (activity.known && activity.value) return activity;
    const state = (await actions.readRuns())
      .flatMap((run) => (run.kind === 'read' && run.state.phase === 'running' ? run.state : []))
      .at(-1);
    if (state === undefined || !isLocalNodeRebooting(state) || clock.elapsed() >= deadlineMs) return activity;
    if (polls === 0) session.printNotice(`Waiting for the run to continue after the reboot of ${state.node}.`);
    await clock.sleep(pollIntervalMs);
  }
}
