/**
 * Warns if the backup that `backups.newest` requires is a guest's only copy, and may lack files or volumes. It still counts, because a
 * refusal would end all patching for somebody who merely excludes a cache or a media disk.
 */
import { getMaxBackupAgeMs } from '../../../config/machine-settings.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { listVolumesLeftOut } from '../../../gates/backups/backup-before-update.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { Plan } from '../../../model/plan/plan.ts';
import { changesSoftware, findPlannedBackup, takesSnapshot } from '../../../model/plan/protection.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { Finding } from '../../../model/run/finding.ts';
import { formatShortList } from '../../../model/text/format.ts';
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
    if (guest === undefined) continue;
    const isInJob =
      guest.kind === 'lxc' && backupJobs.some(({ excludesPaths, vmids }) => excludesPaths === true && vmids.includes(guest.vmid));
    const paths = await queryExcludedPaths(guest, cluster, ports);
    const volumes = guest.config.known ? listVolumesLeftOut(guest.kind, guest.config.value) : [];
    const evidence = [
      ...(volumes.length > 0 ? [`it excludes ${formatShortList(volumes)}`] : []),
      ...(isInJob ? ['exclude-path is set in its backup job'] : []),
      ...(paths.known && paths.value !== undefined ? [`exclude-path is set in /etc/vzdump.conf on ${guest.node}`] : []),
      ...[guest.config, paths].flatMap((result) => (result.known ? [] : result.why)),
    ];
    if (evidence.length === 0) continue;
    // proxroll's own backup would differ only in the job's exclusions.
    const remedy = isInJob && evidence.length === 1 ? 'give it the setting snapshot or backup under guests.patch' : 'back that data up too';
    findings.push({
      check: 'backups',
      severity: 'warning',
      subject: turn.machine,
      headline: `the backup of ${turn.machine} may lack files that its update changes`,
      evidence: evidence.join('; '),
      advice: `no action is needed for a cache or media; otherwise ${remedy}`,
    });
  }
  return findings;
}
