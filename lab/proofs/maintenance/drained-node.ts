/** This file powers a drained node off and on, and verifies that it stays drained. */
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { restoreNodePower } from '../../cluster/faults.ts';
import type { LabNode } from '../../cluster/lab-cluster.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { readProxrollStatus } from '../../operator/resume.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { captureAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { startServiceFromTimer } from '../../operator/timer.ts';
import { logWithElapsedTime, type ClusterFixture } from '../trouble/fixture.ts';
import { readRunJournals } from '../../verification/journal.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';

export async function shutDownNode({ cluster }: ClusterFixture, { name, host }: LabNode): Promise<void> {
  // The exit code is ignored, because the shutdown may close the ssh connection first.
  await captureAsOperator(cluster, 'systemctl poweroff', name);
  await pollUntil(`${name} to power off`, 300_000, () => Promise.resolve(host.isOn ? undefined : true));
}

/** Keeps the node off until its peers have noticed, and then waits until it has booted and proxroll is idle. */
export async function powerOnOnceMissed(fixture: ClusterFixture, node: LabNode): Promise<void> {
  const { cluster } = fixture;
  await pollUntil(`the peers to miss ${node.name}`, 120_000, () =>
    Promise.resolve(cluster.record.quorumOn('pve3')?.members.includes(node.index) === false ? true : undefined),
  );
  logWithElapsedTime(fixture, `${node.name} is off and has left the cluster`);
  restoreNodePower(node);
  await cluster.whole(node, 300_000);
  await cluster.ssh.booted(node.name, node.address);
  await waitForServiceEnd(cluster);
  logWithElapsedTime(fixture, `${node.name} is on and has rejoined`);
}

/** Verifies that the node is empty and in HA maintenance, and that `proxroll status` says so. */
export async function verifyDrained({ cluster, world }: ClusterFixture, name: string, requirement: string): Promise<Verdict> {
  const { stdout: status } = await captureAsOperator(cluster, 'proxroll status');
  const { stdout: haStatus } = await captureAsOperator(cluster, 'ha-manager status');
  const { paused } = await readProxrollStatus(cluster);
  return createVerdict(`${requirement}: it is empty and in HA maintenance, and status says so`, [
    ...world.guests.all.filter(({ node }) => node === name).map(({ title }) => `${title} is on ${name}`),
    ...findMissingText(haStatus, new RegExp(`^lrm ${name} \\(maintenance mode`, 'm')),
    ...findMissingText(status, new RegExp(`${name} is drained`)),
    ...findMissingText(status, new RegExp(`proxroll undrain ${name}`)),
    ...(paused?.code === 'node.drained' ? [] : [`the pause code is ${paused?.code ?? 'missing'}`]),
  ]);
}

export async function verifyLrmState({ cluster }: ClusterFixture, name: string, expected: string, requirement: string): Promise<Verdict> {
  const state = (await captureAsOperator(cluster, 'systemctl is-active pve-ha-lrm', name)).stdout.trim();
  return createVerdict(requirement, state === expected ? [] : [`it is ${state}`]);
}

/** Verifies that neither a second drain nor the timer starts a run or moves a guest. */
export async function verifyNoOtherRunStarts(fixture: ClusterFixture, drained: string): Promise<readonly Verdict[]> {
  const { cluster, world, carrier } = fixture;
  const describeProgress = async () => {
    const migrations = world.log.entries.filter(({ event }) => event.type === 'migration.started');
    return `${(await readRunJournals(carrier)).length} runs and ${migrations.length} migrations`;
  };
  const before = await describeProgress();
  const findProgress = async () => {
    const now = await describeProgress();
    return now === before ? [] : [`${before} became ${now}`];
  };
  const { exitCode, stdout, stderr } = await captureAsOperator(cluster, 'proxroll drain pve3 --yes');
  const secondDrain = createVerdict(`a second drain is refused while ${drained} is drained`, [
    ...(exitCode === Exit.paused ? [] : [`exit code ${exitCode}`]),
    ...findMissingText(`${stdout}${stderr}`, new RegExp(`proxroll undrain ${drained}`)),
    ...(await findProgress()),
  ]);
  await startServiceFromTimer(cluster);
  await waitForServiceEnd(cluster);
  await runAsOperatorOrThrow(cluster, 'systemctl stop proxroll.timer; journalctl --unit=proxroll.service --output=cat --lines=6');
  return [secondDrain, createVerdict(`the timer starts nothing while ${drained} is drained`, await findProgress())];
}
