/** This file lets a day pass for the simulated backups, between two nights of a proof. */
import type { LabCluster } from '../../cluster/lab-cluster.ts';

/** Makes the storage list its present backups as 25 hours older, because release 0.10.0 would reuse one from the last day. */
export function ageExistingBackups(cluster: LabCluster): void {
  const [{ asked }, nowS] = [cluster, Date.now() / 1000];
  const age = (ctime: string): string => (Number(ctime) < nowS ? `${Number(ctime) - 25 * 3600}` : ctime);
  cluster.asked = async (node, argv, caller) => {
    const reply = await asked(node, argv, caller);
    return argv[0] === 'pvesh' ? { ...reply, stdout: reply.stdout.replaceAll(/(?<="ctime":)\d+/g, age) } : reply;
  };
}
