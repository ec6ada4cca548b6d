/** Adds to the cluster state which guests have an update that has broken another machine, and that their restart would put to use. */
import { listSuspectsAwaitingRestart, listSuspicions } from '../../../../gates/failure-limits/suspect-versions.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { MachineRecord } from '../../../../model/records/machine-record.ts';

export function addSuspectRestarts(cluster: ClusterState, records: readonly MachineRecord[]): ClusterState {
  const suspicions = listSuspicions(records, cluster.rejections?.known === true ? cluster.rejections.value : []);
  const suspectRestarts = records.flatMap((record) => {
    const suspects = listSuspectsAwaitingRestart(record, suspicions);
    return record.guest === undefined || record.isGone === true || suspects.length === 0 ? [] : { vmid: record.guest.vmid, suspects };
  });
  return suspectRestarts.length === 0 ? cluster : { ...cluster, suspectRestarts };
}
