/** This file lets proxroll.timer start the service, which proxroll treats differently from a start by an operator. */
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { pollUntil } from '../hosts/ssh.ts';
import { getFirstNodeAddress, runAsOperatorOrThrow } from './terminal.ts';

/** The drop-in is in /run, so that the timer does not fire again after the node has rebooted. */
const fireTimerScript = `mkdir -p /run/systemd/system/proxroll.timer.d
printf '[Timer]\\nOnCalendar=\\nOnActiveSec=1\\nAccuracySec=100ms\\n' >/run/systemd/system/proxroll.timer.d/lab.conf
systemctl daemon-reload && systemctl restart proxroll.timer`;

const fireActiveTimerScript = `mkdir -p /run/systemd/system/proxroll.timer.d
printf '[Timer]\\nOnActiveSec=1\\nAccuracySec=100ms\\n' >/run/systemd/system/proxroll.timer.d/lab.conf
systemctl daemon-reload`;

/** Makes the timer fire now, and returns as soon as it has started the service. */
export function startServiceFromTimer(cluster: LabCluster): Promise<void> {
  return fireTimer(cluster, fireTimerScript);
}

/** Does the same without starting or restarting the timer, so it fails unless the timer is already active. */
export function startServiceFromActiveTimer(cluster: LabCluster): Promise<void> {
  return fireTimer(cluster, fireActiveTimerScript);
}

async function fireTimer(cluster: LabCluster, script: string): Promise<void> {
  const readInvocationId = () =>
    cluster.ssh.run(getFirstNodeAddress(cluster), 'systemctl show --property=InvocationID --value proxroll.service');
  const before = await readInvocationId();
  await runAsOperatorOrThrow(cluster, script);
  await pollUntil('the timer to start the service', 30_000, async () => ((await readInvocationId()) === before ? undefined : true));
}
