/** Reads the workers of pm2 and cron. A machine on which neither has started anything costs no query. */
import type { HostShell } from '../../../clients/core/command.ts';
import { runQueries } from '../../../clients/core/query.ts';
import { listCronPids, systemdServiceByProcessQuery, type ProcessWithSystemdService } from '../../../clients/linux/autostart.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { listWorkers } from './workers.ts';
import { programStartsQuery } from '../clients/program-starts.ts';
import type { MachineHealthBaseline } from './recorded-baseline.ts';

/** @throws UnreadableStateError */
export async function observeBaselineWorkers(
  hostShell: HostShell,
  owners: readonly ProcessWithSystemdService[],
): Promise<MachineHealthBaseline> {
  const cronPids = listCronPids(owners);
  if (cronPids.size <= 1 && !owners.some(({ service = '' }) => service.startsWith('pm2'))) return {};
  const { starts } = await runQueries(hostShell, { starts: programStartsQuery });
  const workers = listWorkers(unwrapQueryResultOrThrow(starts), cronPids, 'baseline');
  return workers.length === 0 ? {} : { workers };
}

export async function observeWorkers(hostShell: HostShell, baseline: MachineHealthBaseline): Promise<MachineHealthBaseline> {
  if (baseline['workers'] === undefined) return {};
  const { starts, owners } = await runQueries(hostShell, { starts: programStartsQuery, owners: systemdServiceByProcessQuery });
  return starts.known && owners.known ? { workers: listWorkers(starts.value, listCronPids(owners.value), 'verification') } : {};
}
