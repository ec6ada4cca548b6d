/** Connects to the configured Alertmanager and reads the firing alerts that may have to delay the patching of a node. */
import { AlertmanagerClient } from '../../clients/alertmanager/api.ts';
import { WebServiceError } from '../../clients/core/web-service.ts';
import { getAlertmanagerConfig } from '../../config/sections/alertmanager.ts';
import { listBlockingAlerts } from '../../gates/alertmanager/alerts.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import type { AlertmanagerFacts, DesiredSilence } from '../../model/run/silence.ts';
import type { Runtime } from '../context/runtime.ts';
import { cmd } from '../../model/text/rich-text.ts';

type AlertmanagerRuntime = Pick<Runtime, 'config' | 'ports' | 'logins'>;

/**
 * Creates a client for the configured Alertmanager.
 *
 * @throws WebServiceError if no Alertmanager is configured, or if its credentials could not be read.
 */
export function connectToAlertmanager({ config, logins, ports }: AlertmanagerRuntime): AlertmanagerClient {
  const settings = getAlertmanagerConfig(config);
  if (settings === undefined) throw new WebServiceError('refused', 'the alertmanager setting has been removed', 'no action needed');
  const { server, token, login, ca_file } = settings;
  const credentials = (token ?? login ?? ca_file) === undefined ? {} : logins?.['alertmanager'];
  if (credentials === undefined || 'key' in credentials || 'user' in credentials)
    throw new WebServiceError('refused', 'the credentials for Alertmanager cannot be read', cmd`proxroll config check`);
  return new AlertmanagerClient(server, credentials, ports.http);
}

/**
 * Reads which of the named alerts are firing, and how long Alertmanager has been running.
 *
 * @param names - The names of the alerts to look for.
 * @param expected - The silences whose alerts are left out.
 */
export async function readAlertmanagerFacts(
  names: readonly string[],
  runtime: AlertmanagerRuntime,
  expected: readonly DesiredSilence[] = [],
): Promise<QueryResult<AlertmanagerFacts>> {
  try {
    const client = connectToAlertmanager(runtime);
    const blockingAlerts =
      names.length === 0 ? [] : listBlockingAlerts(names, await client.listAlerts(), await client.listUnexpiredSilences(), expected);
    // The start time is by Alertmanager's clock, which may differ from the local one.
    const answeredAtMs = client.serverTimeMs ?? runtime.ports.clock.now();
    // Alertmanager forgets its alerts when it restarts. Its start time is read after the alerts, so that a restart between the two requests
    // is noticed and an empty alert list is not trusted.
    return knownValue({ blockingAlerts, uptimeMs: answeredAtMs - (await client.readStartTimeMs()) });
  } catch (error) {
    if (!(error instanceof WebServiceError)) throw error;
    return unknownValue(error.message);
  }
}
