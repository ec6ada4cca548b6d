/** This file names Debian's Ceph packages and publishes an update of them. */
import { publishRebuiltPackages } from '../../packages/rebuild.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';

export const cephPackages = ['ceph-mon', 'ceph-mgr', 'ceph-osd', 'ceph-mds', 'python3-cephfs'];

/**
 * Publishes every installed package of Ceph with a higher version, and returns that version. The programs are the same, so
 * `ceph versions` does not change, as with an update that only adds a patch.
 */
export function publishCephUpdate(cluster: LabCluster): Promise<string> {
  return publishRebuiltPackages(cluster, (control) => /^Source: ceph$/m.test(control));
}
