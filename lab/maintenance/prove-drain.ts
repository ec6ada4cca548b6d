/**
 * The `drain` proof drains a node, powers it off and on, and puts it back into service. It does so first for another node and then for
 * the node that runs proxroll. It then removes the package, and later deletes its state folder, while a node is drained.
 * Updates are pending throughout, so a run that started by mistake would install them.
 */
import { Exit } from '../../src/cli/exit-codes.ts';
import type { LabRequest } from '../cli/request.ts';
import { cutNodePower, restoreNodePower } from '../cluster/faults.ts';
import type { LabNode } from '../cluster/lab-cluster.ts';
import { pollUntil } from '../hosts/ssh.ts';
import type { LabRun } from '../isolation/lab-run.ts';
import { readProxrollStatus } from '../operator/resume.ts';
import { waitForServiceEnd } from '../operator/service.ts';
import { captureAsOperator, runAsOperatorOrThrow } from '../operator/terminal.ts';
import { startServiceFromTimer } from '../operator/timer.ts';
import { createClusterFixture, logWithElapsedTime, type ClusterFixture } from '../trouble/fixture.ts';
import type { NodeAbsence } from '../verification/evidence.ts';
import { gatherEvidence } from '../verification/gather-evidence.ts';
import { readRunJournals } from '../verification/journal.ts';
import { formatBootTable, formatGuestTable, formatQuorumLog, formatVerdicts, printHeading, printSection } from '../verification/report.ts';
import { createVerdict, findMissingText, type Verdict } from '../verification/verdict.ts';
import { verifyClusterBackInService } from './verify-cluster.ts';
import { verifyLostStateFolder, verifyRemovalWhileDrained } from './lost-state.ts';

export async function proveDrain(labRun: LabRun, { deb, seed }: LabRequest): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture({ labRun, deb, seed });
  const { cluster, world, beganMs } = fixture;
  const verdicts: Verdict[] = [];
  const drainedPeriods: NodeAbsence[] = [];
  for (const [name, powerOff] of [
    ['pve2', shutDownNode],
    ['pve1', (_fixture: ClusterFixture, node: LabNode) => cutNodePower(node)],
  ] as const) {
    const node = cluster.node(name);
    await runAsOperatorOrThrow(cluster, `proxroll drain ${name} --yes`);
    const fromMs = Date.now();
    verdicts.push(await verifyDrained(fixture, name, `${name} is drained`));
    await powerOff(fixture, node);
    await powerOnOnceMissed(fixture, node);
    verdicts.push(...(await verifyNoOtherRunStarts(fixture, name)));
    verdicts.push(await verifyDrained(fixture, name, `${name} is still drained after it was powered off and on`));
    verdicts.push(await verifyLrmState(fixture, name, 'inactive', `systemd has skipped the start of pve-ha-lrm on ${name}`));
    drainedPeriods.push({ host: name, fromMs, toMs: Date.now() });
    await runAsOperatorOrThrow(cluster, `proxroll undrain ${name}`);
    const { phase } = await readProxrollStatus(cluster);
    verdicts.push(createVerdict(`undrain ${name} finishes the run`, phase === 'finished' ? [] : [`it is ${phase}`]));
    verdicts.push(await verifyLrmState(fixture, name, 'active', `undrain has started pve-ha-lrm on ${name}`));
  }
  verdicts.push(...(await verifyRemovalWhileDrained(fixture, deb)));

  const evidence = await gatherEvidence(cluster, world, beganMs);
  const bootCounts = [...evidence.boots].map(([host, ids]) => `${host} ${new Set(ids).size}`).join(', ');
  verdicts.push(
    createVerdict('only the drained nodes booted again, once each', bootCounts === 'pve1 2, pve2 2, pve3 1' ? [] : [bootCounts]),
    createVerdict(
      'no package was installed',
      evidence.changes.map(({ host, name }) => `${name} on ${host}`),
    ),
    ...(await verifyClusterBackInService(fixture, evidence, drainedPeriods)),
    ...(await verifyLostStateFolder(fixture)),
  );
  printHeading('proof: manual maintenance');
  printSection('boots', formatBootTable(evidence));
  printSection("corosync's own quorum log", formatQuorumLog(evidence, beganMs));
  printSection('guests', formatGuestTable(evidence));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

async function shutDownNode({ cluster }: ClusterFixture, { name, host }: LabNode): Promise<void> {
  // The exit code is ignored, because the shutdown may close the ssh connection first.
  await captureAsOperator(cluster, 'systemctl poweroff', name);
  await pollUntil(`${name} to power off`, 300_000, () => Promise.resolve(host.isOn ? undefined : true));
}

/** Keeps the node off until its peers have noticed, and then waits until it has booted and proxroll is idle. */
async function powerOnOnceMissed(fixture: ClusterFixture, node: LabNode): Promise<void> {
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
async function verifyDrained({ cluster, world }: ClusterFixture, name: string, requirement: string): Promise<Verdict> {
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

async function verifyLrmState({ cluster }: ClusterFixture, name: string, expected: string, requirement: string): Promise<Verdict> {
  const state = (await captureAsOperator(cluster, 'systemctl is-active pve-ha-lrm', name)).stdout.trim();
  return createVerdict(requirement, state === expected ? [] : [`it is ${state}`]);
}

/** Verifies that neither a second drain nor the timer starts a run or moves a guest. */
async function verifyNoOtherRunStarts(fixture: ClusterFixture, drained: string): Promise<readonly Verdict[]> {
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
