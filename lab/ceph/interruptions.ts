/** These parts of the `ceph` proof interrupt a run after it has stopped a node's OSDs and before it has requested the reboot. */
import { pollUntil } from '../hosts/ssh.ts';
import { runAsOperator, runAsOperatorOrThrow } from '../operator/terminal.ts';
import { createVerdict, type Verdict } from '../verification/verdict.ts';
import { cephDaemons, getDaemonUnit } from './ceph-cluster.ts';
import { verifyCephRestored } from './final-state.ts';
import { startRebootRun, verifyRunEndsAs, type CephFixture } from './fixture.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';

/** This node has two OSDs, a manager and a metadata server, and does not run proxroll. */
const node = 'pve3';

const killScript = 'systemctl kill --signal=KILL proxroll.service; while systemctl is-active --quiet proxroll.service; do sleep 0.1; done';
const cancelScript = 'proxroll cancel --no-follow';

export async function verifyCancelWithStoppedOsds({ cluster }: CephFixture): Promise<readonly Verdict[]> {
  const boots = cluster.record.boots(node).length;
  await interruptAfterOsdsStop(cluster, cancelScript);
  return verifyOutcome(cluster, 'abandoned', boots);
}

export async function verifyCancelAfterKill({ cluster }: CephFixture): Promise<readonly Verdict[]> {
  const boots = cluster.record.boots(node).length;
  await interruptAfterOsdsStop(cluster, killScript);
  await runAsOperatorOrThrow(cluster, `proxroll loans; ${cancelScript}`);
  return verifyOutcome(cluster, 'abandoned', boots);
}

export async function verifyResumeAfterKill({ cluster }: CephFixture): Promise<readonly Verdict[]> {
  const boots = cluster.record.boots(node).length;
  await interruptAfterOsdsStop(cluster, killScript);
  await runAsOperator(cluster, 'proxroll resume');
  return verifyOutcome(cluster, 'finished', boots + 1);
}

async function verifyOutcome(cluster: LabCluster, phase: 'finished' | 'abandoned', expectedBoots: number): Promise<readonly Verdict[]> {
  const ended = await verifyRunEndsAs(cluster, phase);
  const boots = cluster.record.boots(node).length;
  return [
    ended,
    createVerdict(
      `${node} ${phase === 'finished' ? 'rebooted once' : 'did not reboot'}`,
      boots === expectedBoots ? [] : [`${boots} boots`],
    ),
    ...(await verifyCephRestored(cluster)),
  ];
}

const holdFile = '/run/hold-osd-stop';

/**
 * Starts a run that reboots the node, and runs `script` on the first node once the OSDs have exited. The reboot would follow
 * within a second or two, so a drop-in keeps `systemctl stop` from returning until the script is done.
 */
async function interruptAfterOsdsStop(cluster: LabCluster, script: string): Promise<void> {
  const runOnNode = (command: string) => cluster.ssh.run(cluster.node(node).address, command);
  const units = cephDaemons.filter((daemon) => daemon.node === node && daemon.type === 'osd').map(getDaemonUnit);
  const haveOsdsExited = async () => {
    const states = await runOnNode(`systemctl show --property=SubState --value ${units.join(' ')}`);
    return states.match(/stop-post/g)?.length === units.length ? true : undefined;
  };
  const dropIns = '/run/systemd/system/ceph-osd@.service.d';
  await runOnNode(`set -e; touch ${holdFile}; mkdir -p ${dropIns}
printf '[Service]\\nExecStopPost=/bin/sh -c "while [ -e ${holdFile} ]; do sleep 0.1; done"\\n' >${dropIns}/hold.conf
systemctl daemon-reload`);
  await startRebootRun(cluster, node);
  await pollUntil(`the stop of the OSDs on ${node}`, 600_000, haveOsdsExited, 500);
  await runAsOperatorOrThrow(cluster, script);
  await runOnNode(`rm ${holdFile}`);
}
