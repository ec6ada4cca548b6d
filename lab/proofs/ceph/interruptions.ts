/** These parts of the `ceph` proof interrupt a run after it has stopped a node's OSDs and before it has requested the reboot. */
import { pollUntil } from '../../hosts/ssh.ts';
import { runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { cephDaemons, getDaemonUnit } from './ceph-cluster.ts';
import { verifyCephRestored } from './final-state.ts';
import { startRebootRun, verifyRunEndsAs, type CephFixture } from './fixture.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';

/** This node has two OSDs, a manager and a metadata server, and does not run proxroll. */
const node = 'pve3';

/** The resume unit is masked meanwhile, so that the run stays interrupted until the operator's next command. */
const killScript = `systemctl mask --runtime proxroll-resume.service; systemctl kill --signal=KILL proxroll.service
until systemctl is-failed --quiet proxroll.service; do sleep 0.1; done; systemctl unmask --runtime proxroll-resume.service`;
const cancelScript = 'proxroll cancel --no-follow';

export async function verifyCancelWithStoppedOsds({ cluster }: CephFixture): Promise<readonly Verdict[]> {
  const boots = cluster.record.boots(node).length;
  await interruptAfterOsdsStop(cluster, `${cancelScript} && systemctl kill --kill-whom=main --signal=CONT proxroll.service`);
  return verifyOutcome(cluster, 'abandoned', boots);
}

export async function verifyCancelAfterKill({ cluster }: CephFixture): Promise<readonly Verdict[]> {
  const boots = cluster.record.boots(node).length;
  await interruptAfterOsdsStop(cluster, killScript);
  await runAsOperatorOrThrow(cluster, `proxroll changes; ${cancelScript}`);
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
const dropInFolder = '/run/systemd/system/ceph-osd@.service.d';

/**
 * Starts a run that reboots the node, and runs `script` on the first node once the OSDs have exited. The reboot would follow
 * within seconds, so a drop-in delays their exit until proxroll has been frozen. The script must thaw or kill it.
 */
async function interruptAfterOsdsStop(cluster: LabCluster, script: string): Promise<void> {
  const runOnNode = (command: string) => cluster.ssh.run(cluster.node(node).address, `set -e; ${command}`);
  const units = cephDaemons.filter((daemon) => daemon.node === node && daemon.type === 'osd').map(getDaemonUnit);
  const waitForUnits = (state: string) => {
    const haveReachedState = async () => {
      const states = await runOnNode(`systemctl show --property=ActiveState --value ${units.join(' ')}`);
      return states.split('\n').filter((each) => each === state).length === units.length ? true : undefined;
    };
    return pollUntil(`the OSD units on ${node} are ${state}`, 300_000, haveReachedState, 500);
  };
  await runOnNode(`touch ${holdFile}; mkdir -p ${dropInFolder}
printf '[Service]\\nExecStop=/bin/sh -c "while [ -e ${holdFile} ]; do sleep 0.1; done"\\n' >${dropInFolder}/hold.conf
systemctl daemon-reload`);
  await startRebootRun(cluster, node);
  await waitForUnits('deactivating');
  await runAsOperatorOrThrow(cluster, 'systemctl kill --kill-whom=main --signal=STOP proxroll.service');
  await runOnNode(`rm ${holdFile}`);
  await waitForUnits('inactive');
  await runAsOperatorOrThrow(cluster, `ceph osd tree down && ${script}`);
}
