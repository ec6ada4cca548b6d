/** These checks ask Ceph and systemd directly whether a run has left anything behind. */
import { z } from 'zod';
import { verifyTemporaryChangesReverted } from '../../verification/after-run.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { cephDaemons, getDaemonUnit } from './ceph-cluster.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';

const osdDumpSchema = z.object({
  flags_set: z.array(z.string()),
  crush_node_flags: z.record(z.string(), z.array(z.string())),
  osds: z.array(z.object({ osd: z.number(), up: z.number(), in: z.number(), state: z.array(z.string()) })),
});

/** Ceph sets these flags by itself when a cluster is created. */
const permanentFlags = ['sortbitwise', 'recovery_deletes', 'purged_snapdirs', 'pglog_hardlimit'];

/** Verifies Ceph's state without waiting, because a run must not end while one of its changes is still being undone. */
export async function verifyCephRestored(cluster: LabCluster): Promise<readonly Verdict[]> {
  const dump = osdDumpSchema.parse(JSON.parse(await cluster.ssh.run(cluster.node('pve1').address, 'ceph osd dump --format json')));
  const unitProblems: string[] = [];
  for (const daemon of cephDaemons) {
    const unit = getDaemonUnit(daemon);
    const { stdout } = await cluster.ssh.try(
      cluster.node(daemon.node).address,
      `systemctl is-active ${unit}; systemctl is-enabled ${unit}`,
    );
    if (stdout !== 'active\nenabled\n') unitProblems.push(`${unit} is ${stdout.trim().replace('\n', ' and ')}`);
  }
  return [
    createVerdict(
      'all OSDs are up and in',
      dump.osds.filter((osd) => osd.up !== 1 || osd.in !== 1).map(({ osd }) => `osd.${osd}`),
    ),
    createVerdict('all Ceph units are active and enabled', unitProblems),
    createVerdict('no Ceph flag is left', [
      ...dump.flags_set.filter((flag) => !permanentFlags.includes(flag)),
      ...Object.entries(dump.crush_node_flags).map(([host, flags]) => `${flags.join(',')} on ${host}`),
      ...dump.osds.flatMap(({ osd, state }) => state.filter((flag) => flag.startsWith('no')).map((flag) => `${flag} on osd.${osd}`)),
    ]),
    ...(await verifyTemporaryChangesReverted(cluster)),
  ];
}
