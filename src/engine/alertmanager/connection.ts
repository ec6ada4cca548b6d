/** Connects to the configured Alertmanager and reads what the alert gate needs. */
import { AlertmanagerClient } from '../../clients/alertmanager/api.ts';
import { WebServiceError } from '../../clients/core/web-service.ts';
import { getAlertmanagerConfig } from '../../config/sections/alertmanager.ts';
import { listBlockingAlerts } from '../../gates/alerts.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import type { AlertmanagerFacts } from '../../model/run/silence.ts';
import type { Runtime } from '../runtime.ts';

type AlertmanagerRuntime = Pick<Runtime, 'config' | 'ports' | 'logins'>;

/** @throws WebServiceError if no Alertmanager is configured, or if its credentials could not be read. */
export function connectToAlertmanager({ config, logins, ports }: AlertmanagerRuntime): AlertmanagerClient {
  const settings = getAlertmanagerConfig(config);
  if (settings === undefined) throw new WebServiceError('refused', 'the alertmanager setting has been removed', 'no action needed');
  const { server, token, login, ca_file } = settings;
  const credentials = (token ?? login ?? ca_file) === undefined ? {} : logins?.['alertmanager'];
  if (credentials === undefined || 'key' in credentials || 'user' in credentials)
    throw new WebServiceError('refused', 'the credentials for Alertmanager cannot be read', 'proxroll config check');
  return new AlertmanagerClient(server, credentials, ports.http);
}

/** @param names - The names of the alerts to look for. */
export async function readAlertmanagerFacts(
  names: readonly string[],
  runtime: AlertmanagerRuntime,
): Promise<QueryResult<AlertmanagerFacts>> {
  try {
    const client = connectToAlertmanager(runtime);
    const askedAtMs = runtime.ports.clock.now();
    const blockingAlerts =
      names.length === 0 ? [] : listBlockingAlerts(names, await client.listAlerts(), await client.listUnexpiredSilences());
    // The start time is read last, so that a restart between the requests cannot make an empty list look trustworthy.
    return knownValue({ blockingAlerts, uptimeMs: askedAtMs - (await client.readStartTimeMs()) });
  } catch (error) {
    if (!(error instanceof WebServiceError)) throw error;
    return unknownValue(error.message);
  }
}
