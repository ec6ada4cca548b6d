/** Records that the service was killed, and notifies the receivers unless the run simply resumes. */
import { describeServiceKill, recordServiceKill } from '../../../engine/start-and-resume/killed-service.ts';
import { deleteUnusedRunRequest } from '../../../engine/service-options/run-request.ts';
import type { RunEventListener } from '../../../engine/context/run-context.ts';
import { nextStartMarkerPath, readScheduleQueue } from '../../../engine/schedules/queue.ts';
import { defaultScheduleName } from '../../../model/schedules/run-schedule.ts';
import type { Ports } from '../../../ports/ports.ts';
import type { CliActionDependencies } from '../action-dependencies.ts';
import { checkStartRetryLimit } from '../../../engine/schedules/interrupted-start.ts';

export async function reportKilledService(
  ports: Pick<Ports, 'store' | 'clock' | 'shell'>,
  signal: string,
  onEvent: RunEventListener,
  { globals, listener, warn }: Pick<CliActionDependencies, 'globals' | 'listener' | 'warn'>,
): Promise<void> {
  const outcome = await recordServiceKill(ports, signal, (entry, state) => {
    onEvent(entry, state);
    listener.onEvent(entry, state);
  });
  if (outcome.kind === 'nothing-to-report') return;
  if (outcome.kind === 'paused') listener.onEnd(outcome);
  else {
    await deleteUnusedRunRequest(ports.store, warn);
    const { starting } = await readScheduleQueue(ports.store);
    // The interrupted start and those behind it would have expired by the timer's next start.
    if (starting !== undefined && checkStartRetryLimit(starting) === undefined) await ports.store.write(nextStartMarkerPath, '');
    const schedule = starting?.name ?? globals.schedule;
    listener.onKilled(describeServiceKill(signal), schedule === defaultScheduleName ? undefined : schedule);
  }
  // An ordinary flush would also refresh the inventory, for which systemd does not wait long enough here.
  await listener.waitForPending();
  await listener.flush(true);
}
