/**
 * Warns if the backup that `backups.newest` requires is a container's only copy, and may lack files. It still counts, like one that lacks a
 * disk, because a refusal would end all patching for somebody who merely excludes a cache.
 */
import { getMaxBackupAgeMs } from '../../../config/machine-settings.ts';
import type { Runtime } from '../../../engine/runtime.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { Plan } from '../../../model/plan/plan.ts';
import { changesSoftware, findPlannedBackup, takesSnapshot } from '../../../model/plan/protection.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { Finding } from '../../../model/run/finding.ts';
import { queryExcludedPaths } from './plan-backup.ts';

export async function listExclusionWarnings(
  { machines = [], backupJobs = [] }: Plan,
  cluster: ClusterState,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<readonly Finding[]> {
  if (getMaxBackupAgeMs(config) === undefined) return [];
  const findings: Finding[] = [];
  for (const turn of machines.filter((one) => changesSoftware(one) && !takesSnapshot(one) && findPlannedBackup(one) === undefined)) {
    const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === turn.steps[0]?.guest?.vmid);
    if (guest?.kind !== 'lxc') continue;
    const isInJob = backupJobs.some(({ excludesPaths, vmids }) => excludesPaths === true && vmids.includes(guest.vmid));
    const paths = await queryExcludedPaths(guest, cluster, ports);
    if (!isInJob && paths.known && paths.value === undefined) continue;
    findings.push({
      check: 'backups',
      severity: 'warning',
      subject: turn.node,
      headline: `the backup of ${turn.node} may lack files that its update changes`,
      evidence: paths.known ? `exclude-path is set in ${isInJob ? 'its backup job' : `/etc/vzdump.conf on ${guest.node}`}` : paths.why,
      advice: 'give it the setting snapshot or backup under guests.patch',
    });
  }
  return findings;
}
