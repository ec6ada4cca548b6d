/** Writes a run's notifications and metrics to the scenario's log, if its configuration has receivers or metrics. */
import { createMetricsListener } from '../../src/metrics/export.ts';
import { combineRunListeners, createNotificationListener } from '../../src/cli/actions/run-listeners.ts';
import { readSecrets } from '../../src/config/secrets.ts';
import { formatNotificationSubject } from '../../src/model/notifications/message.ts';
import { buildNodeDownAlertCurlConfig } from '../../src/notifications/delivery.ts';
import { createNotifier } from '../../src/notifications/notifier.ts';
import type { Runtime } from '../../src/engine/context/runtime.ts';
import type { AgentProcessContext } from '../../sim/scenario/runner.ts';
import type { RunListener } from '../../src/notifications/run-listener.ts';
import { createAlarmLog } from '../../src/cli/actions/notifications/alarm-log.ts';
import { getHeadline } from '../../src/model/notifications/layout.ts';

/** The receivers in a scenario need no secrets. */
const noSecretSources = {
  env: () => undefined,
  credentialsFolder: undefined,
  read: () => Promise.reject(new Error('a scenario has no files')),
  run: () => Promise.reject(new Error('a scenario has no programs')),
};

/** Returns the runtime to start the run with, and the listener that reports on it. */
export async function setUpScenarioReporting(
  site: Runtime,
  life: AgentProcessContext,
): Promise<{ readonly site: Runtime; readonly outward: RunListener }> {
  const { receivers } = await readSecrets({ receivers: 'receivers' in life.config ? site.config.receivers : {} }, noSecretSources);
  const parts: RunListener[] = [];
  if (receivers.length > 0) {
    const notifier = createNotifier({
      receivers,
      clock: site.ports.clock,
      deliver: (receiver, message) => {
        const shown = receiver.kind === 'webhook' ? message : { ...message, outcome: getHeadline(message) };
        life.say(`tells ${receiver.name}: ${message.severity}: ${formatNotificationSubject(shown)}`);
        return Promise.resolve({ kind: 'delivered' });
      },
      onUndelivered: ({ receiver, why }) => life.say(`${receiver.name} was not told: ${why}`),
    });
    const alarms = createAlarmLog(site.ports.store, (error) => life.say(String(error)));
    parts.push(createNotificationListener(notifier, site.ports.clock, 'this node', site.config.web_address, false, alarms));
  }
  if ('metrics' in life.config)
    parts.push(createMetricsListener(site, { write: createMetricsChangeLogger(life), onError: (error) => life.say(String(error)) }));
  const notBack: Runtime['buildRebootAlert'] = (state, peer, waitedMs) => buildNodeDownAlertCurlConfig(receivers, state, peer, waitedMs);
  const outward = combineRunListeners(parts);
  return {
    site: receivers.length === 0 ? site : { ...site, buildRebootAlert: notBack, flushNotifications: () => outward.waitForPending() },
    outward,
  };
}

/** Logs each series that has changed or disappeared since the last write. A new series with the value 0 is not logged. */
function createMetricsChangeLogger({ say }: AgentProcessContext): (text: string) => Promise<boolean> {
  let before: ReadonlyMap<string, string> = new Map();
  return (text) => {
    const now = new Map(
      text.split('\n').flatMap((line) => {
        const [, series, value] = /^proxroll_(\S*(?:\{.*\})?) (\S+)$/.exec(line.replace(/,?cluster="[^"]*"/, '').replace('{}', '')) ?? [];
        return series === undefined || value === undefined ? [] : [[series, value] as const];
      }),
    );
    for (const [series, value] of now) if ((before.get(series) ?? '0') !== value) say(`figure: ${series} ${value}`);
    for (const series of before.keys()) if (!now.has(series)) say(`figure: ${series} is gone`);
    before = now;
    return Promise.resolve(true);
  };
}
