/** Reads everything from which `proxroll setup` and `proxroll config suggest` derive their settings. Nothing is changed. */
import { readBackupExclusions, readBackupJobs } from '../../engine/backup-jobs/backup-jobs.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { BackupJob } from '../../model/guests/backup-job.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import { cmd } from '../../model/text/rich-text.ts';
import { listGuestUpdateStatuses } from '../../stages/guests/list-guests.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { ConfigFileText } from './addition.ts';
import { findEarlierSuggestions, type EarlierSuggestions } from './earlier-suggestions.ts';
import { readGuestProfiles, type GuestProfile } from './guest-profile.ts';
import type { SiteFacts } from './snapshot-or-backup.ts';
import { readBackupRestriction, type BackupRestriction } from '../../stages/os-patching/copies/backup-consent.ts';

export interface SiteSurvey {
  readonly site: SiteFacts;
  readonly profiles: readonly GuestProfile[];
  readonly existing: ConfigFileText;
  readonly earlier: EarlierSuggestions;
}

/** @throws CommandRefusedError if the cluster cannot be read. */
export async function surveySite(runtime: Runtime, existing: ConfigFileText): Promise<SiteSurvey> {
  const { config } = runtime;
  const cluster = await discoverCluster(runtime);
  const jobs = await readJobs(cluster, runtime);
  for (const fact of [cluster.guests, cluster.storages, jobs])
    if (!fact.known)
      throw new CommandRefusedError('nothing was suggested, because the cluster cannot be read', fact.why, cmd`proxroll check`);
  const profiles = await readGuestProfiles(await listGuestUpdateStatuses(runtime, cluster, []), cluster, runtime);
  return {
    site: { cluster, config, jobs: valueOrDefault(jobs, []), restrictions: await readRestrictions(profiles, cluster, runtime) },
    profiles,
    existing,
    earlier: findEarlierSuggestions(existing.text, config),
  };
}

/** A guest whose restriction cannot be read gets no storage either. */
export async function readRestrictions(
  profiles: readonly GuestProfile[],
  cluster: ClusterState,
  { ports }: Runtime,
): Promise<SiteFacts['restrictions']> {
  const exclusions = await readBackupExclusions(cluster, ports);
  const restrictions = new Map<number, BackupRestriction>();
  for (const { guest } of profiles.filter(({ inside }) => inside !== undefined)) {
    const restriction = await readBackupRestriction(guest, exclusions, cluster, ports);
    if (restriction !== undefined) restrictions.set(guest.vmid, restriction);
  }
  return restrictions;
}

export function readJobs(cluster: ClusterState, runtime: Runtime): Promise<QueryResult<readonly BackupJob[]>> {
  return cluster.mayHaveBackupJobs === true ? readBackupJobs(cluster, runtime) : Promise.resolve(knownValue([]));
}
