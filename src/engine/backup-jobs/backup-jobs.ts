/** Reads the owner's backup jobs, and finds those that a plan's turns could disturb. */
import { tryQuery } from '../../clients/core/query.ts';
import { backupJobsQuery, type BackupJobSelection } from '../../clients/proxmox/cluster/backup-jobs.ts';
import { getMachineTurnScope, getNodeTurnScope, isJobAffected } from '../../gates/backups/backup-jobs.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { BackupJob } from '../../model/guests/backup-job.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { isEmptyPlan, type Plan } from '../../model/plan/plan.ts';
import { knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import type { Runtime } from '../context/runtime.ts';
import { getPurpose } from '../../model/run/run-spec.ts';
import { isIntervention } from '../../model/run/purpose.ts';

export async function readBackupJobs(cluster: ClusterState, { ports }: Runtime): Promise<QueryResult<readonly BackupJob[]>> {
  const guests = valueOrDefault(cluster.guests, []);
  const query = backupJobsQuery(ports.clock.now());
  return mapQueryResult(await tryQuery({ shell: ports.shell, host: { name: cluster.ownNode, own: true } }, query), (jobs) =>
    jobs.map(({ selection, ...job }) => ({
      ...job,
      vmids: guests.filter((guest) => isSelected(guest, selection)).map(({ vmid }) => vmid),
    })),
  );
}

/** Maps each guest that a job names in `exclude` to the storages to which other jobs back it up. */
export async function readBackupExclusions(
  cluster: ClusterState,
  { shell, clock }: Runtime['ports'],
): Promise<QueryResult<ReadonlyMap<number, readonly string[]>>> {
  if (cluster.mayHaveBackupJobs !== true) return knownValue(new Map());
  return mapQueryResult(await tryQuery({ shell, host: { name: cluster.ownNode, own: true } }, backupJobsQuery(clock.now())), (jobs) => {
    const excluded = valueOrDefault(cluster.guests, []).filter(({ vmid }) =>
      jobs.some(({ selection }) => selection.kind === 'all-except' && selection.vmids.includes(vmid)),
    );
    const listStorages = (guest: GuestFacts): readonly string[] =>
      jobs.flatMap(({ selection, storage, node = guest.node }) =>
        node === guest.node && isSelected(guest, selection) ? (storage ?? []) : [],
      );
    return new Map(excluded.map((guest) => [guest.vmid, listStorages(guest)]));
  });
}

function isSelected({ vmid, pool, unknownGroups }: GuestFacts, selection: BackupJobSelection): boolean {
  if (selection.kind === 'pool') return pool === selection.pool || unknownGroups?.includes('pool') === true;
  return selection.vmids.includes(vmid) === (selection.kind === 'only');
}

/** The result only informs the reader of the plan. A run reads the jobs again, and handles a failure to do so. */
export async function findAffectedBackupJobs(plan: Plan, cluster: ClusterState, runtime: Runtime): Promise<readonly BackupJob[]> {
  if (cluster.mayHaveBackupJobs !== true || isEmptyPlan(plan) || isIntervention(getPurpose(runtime.config))) return [];
  const scopes = [
    ...plan.nodePlans.map((turn) => getNodeTurnScope(turn, cluster, runtime.config)),
    ...(plan.machines ?? []).map((turn) => getMachineTurnScope(turn, cluster)),
  ];
  return valueOrDefault(await readBackupJobs(cluster, runtime), []).filter((job) => scopes.some((scope) => isJobAffected(job, scope)));
}
