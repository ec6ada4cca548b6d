/** This file defines what the parts of the `ceph` proof share: one booted cluster with Ceph, a writing client and proxroll. */
import { waitForServiceEnd } from '../../operator/service.ts';
import { runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import type { World } from '../../../sim/world/world.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import type { CephWritingClient } from './writing-client.ts';

export interface CephFixture {
  readonly cluster: LabCluster;
  readonly world: World;
  readonly client: CephWritingClient;
}

/** Starts a run that reboots these nodes, or all nodes if none is given. It returns without waiting for the run. */
export async function startRebootRun(cluster: LabCluster, ...nodes: readonly string[]): Promise<void> {
  const command = ['proxroll run --reboot-only --yes', ...nodes.map((node) => `--node ${node}`)].join(' ');
  // The command follows the run to its end, so it is started in the background.
  await runAsOperatorOrThrow(
    cluster,
    `systemd-run --collect --unit=operator ${command}
until systemctl is-active --quiet proxroll.service; do
  systemctl is-active --quiet operator || { journalctl --unit=operator --output=cat --no-pager; exit 1; }
  sleep 0.5
done`,
  );
}

/** Waits for the run to end, prints its status, and verifies the phase in which it ended. */
export async function verifyRunEndsAs(cluster: LabCluster, expected: 'finished' | 'abandoned'): Promise<Verdict> {
  const { phase } = await waitForServiceEnd(cluster);
  await runAsOperator(cluster, 'proxroll status');
  return createVerdict(`the run ends as ${expected}`, phase === expected ? [] : [`it is ${phase}`]);
}
