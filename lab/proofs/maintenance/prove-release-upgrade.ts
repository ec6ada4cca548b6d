/**
 * In the `release-upgrade` proof, three Debian 12 nodes are upgraded to Debian 13 one at a time. The proof has no upgrade command of its
 * own: it runs the commands that `proxroll check --release 9` prints. An ordinary run then has to patch the upgraded cluster.
 */
import type { LabRequest } from '../../cli/request.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { runServiceToEnd } from '../../operator/service.ts';
import { captureAsOperator, runAsOperator } from '../../operator/terminal.ts';
import { getKernelRelease } from '../../packages/proxmox-packages.ts';
import { logWithElapsedTime, type ClusterFixture } from '../trouble/fixture.ts';
import { verifyTemporaryChangesReverted } from '../../verification/after-run.ts';
import { listCompletedMigrations, type NodeAbsence } from '../../verification/evidence.ts';
import { gatherEvidence } from '../../verification/gather-evidence.ts';
import {
  formatBootTable,
  formatGuestTable,
  formatQuorumLog,
  formatVerdicts,
  printHeading,
  printSection,
} from '../../verification/report.ts';
import { createVerdict, findOverlappingTurns, verifyRunEvidence, type RunEvidence, type Verdict } from '../../verification/verdict.ts';
import { readUpgradeSequence, verifyReleaseCheck, type NodeUpgrade, type UpgradeStep } from './release-check.ts';
import { createReleaseUpgradeFixture, listPackagesWithUpgradeFiles, type ReleaseUpgradeFixture } from './release-cluster.ts';
import { verifyClusterBackInService } from './verify-cluster.ts';

export async function proveReleaseUpgrade(labRun: LabRun, { deb }: LabRequest): Promise<readonly Verdict[]> {
  const fixture = await createReleaseUpgradeFixture(labRun, deb);
  const { cluster, world, beganMs } = fixture;
  const verdicts = [await verifyNodeJsVersion(cluster, 18, 'before')];
  const check = await verifyReleaseCheck(cluster);

  // As the administrator is advised to, the proof repeats the check after each node and follows its latest commands.
  const drainedPeriods: NodeAbsence[] = [];
  let remaining = check.sequence;
  while (remaining[0] !== undefined && drainedPeriods.length < cluster.nodes.length) {
    drainedPeriods.push(await upgradeNode(fixture, remaining[0]));
    remaining = await readUpgradeSequence(cluster);
  }
  await runAsOperator(cluster, 'proxroll check --release 9');

  const evidence = await gatherEvidence(cluster, world, beganMs);
  const announced = check.sequence.map(({ node }) => node).join(' ');
  const followed = [...drainedPeriods.map(({ host }) => host), ...remaining.map(({ node }) => node)].join(' ');
  verdicts.push(
    ...check.verdicts,
    createVerdict('the nodes were upgraded in the order that was first announced', followed === announced ? [] : [followed]),
    createVerdict('no two nodes were being upgraded or down at the same time', findOverlappingTurns(evidence)),
    ...(await verifyNodesOnNewRelease(cluster, evidence)),
    await verifyNodeJsVersion(cluster, 20, 'after'),
    verifyNoMigrationToOldRelease(fixture, evidence),
    ...(await verifyClusterBackInService(fixture, evidence, drainedPeriods)),
  );
  printHeading('proof: release upgrade from Debian 12 to 13');
  printSection('boots', formatBootTable(evidence));
  printSection("corosync's own quorum log", formatQuorumLog(evidence, beganMs));
  printSection('guests', formatGuestTable(evidence));
  verdicts.push(...(await verifyOrdinaryRun(fixture)));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/** Runs the commands for one node, and returns the period between its first command, the drain, and its last, the undrain. */
async function upgradeNode(fixture: ClusterFixture, { node, steps }: NodeUpgrade): Promise<NodeAbsence> {
  const endTimesMs: number[] = [];
  for (const step of steps) {
    logWithElapsedTime(fixture, `${node}: ${step.description}`);
    await runStep(fixture.cluster, step);
    endTimesMs.push(Date.now());
  }
  return { host: node, fromMs: endTimesMs[0] ?? 0, toMs: endTimesMs.at(-2) ?? 0 };
}

/** @throws Error if the command fails. */
async function runStep(cluster: LabCluster, { node: where, command }: UpgradeStep): Promise<void> {
  const bootsBefore = cluster.record.boots(where).length;
  const { exitCode } = await captureAsOperator(cluster, command, where);
  const isReboot = /\breboot$/.test(command);
  // A reboot may close the connection before the command has returned, and ssh then exits with 255.
  if (exitCode !== 0 && !(isReboot && exitCode === 255)) {
    await runAsOperator(cluster, 'journalctl --unit=proxroll.service --no-pager --lines=40');
    throw new Error(`${command} failed on ${where} with exit code ${exitCode}`);
  }
  if (!isReboot) return;
  await pollUntil(`the next boot of ${where}`, 300_000, () => Promise.resolve(cluster.record.boots(where)[bootsBefore]));
  const node = cluster.node(where);
  await cluster.whole(node, 300_000);
  await cluster.ssh.booted(node.name, node.address);
}

async function verifyNodeJsVersion(cluster: LabCluster, major: number, when: 'before' | 'after'): Promise<Verdict> {
  const { stdout } = await captureAsOperator(cluster, 'node --version');
  return createVerdict(`proxroll runs on Node.js ${major} ${when} the upgrade`, stdout.startsWith(`v${major}.`) ? [] : [stdout.trim()]);
}

async function verifyNodesOnNewRelease(cluster: LabCluster, { boots }: RunEvidence): Promise<readonly Verdict[]> {
  const verifyOutput = async (requirement: string, script: string, expected: RegExp) => {
    const perNode = cluster.nodes.map(async ({ name }) => {
      const { exitCode, stdout, stderr } = await captureAsOperator(cluster, script, name);
      return exitCode === 0 && expected.test(stdout) ? [] : [`${name}: ${stdout}${stderr}`];
    });
    return createVerdict(requirement, (await Promise.all(perNode)).flat());
  };
  return [
    await verifyOutput('every node has Debian 13', 'cat /etc/debian_version', /^13\./),
    await verifyOutput('every node has Proxmox VE 9 and runs its kernel', 'pveversion', /^pve-manager\/9\..*running kernel: 6\.14\./),
    await verifyOutput("every node runs Debian 13's systemd", 'systemctl show --property=Version --value', /^257\b/),
    await verifyOutput("every node has Debian 13's corosync", 'corosync -v', /version '3\.1\.9'/),
    await verifyOutput('dpkg has no half-installed packages', 'dpkg --audit', /^$/),
    await verifyOutput(
      'every repository works, although pve-manager 9 brings the enterprise source, and no package is left behind',
      'apt-get -q --error-on=any update && apt-get --simulate dist-upgrade',
      /^0 upgraded, 0 newly installed, 0 to remove and 0 not upgraded/m,
    ),
    createVerdict(
      'every node rebooted exactly once',
      [...boots].filter(([, ids]) => new Set(ids).size !== 2).map(([host, ids]) => `${host}: ${ids.join(' ')}`),
    ),
  ];
}

/** A node counts as upgraded from the moment at which its own package log first shows pve-manager 9. */
function verifyNoMigrationToOldRelease({ world }: ClusterFixture, { changes }: RunEvidence): Verdict {
  const getRelease = (node: string, timeMs: number) =>
    changes.some(({ host, name, atMs }) => host === node && name === 'pve-manager' && atMs <= timeMs) ? 9 : 8;
  const migrations = listCompletedMigrations(world).map(({ vmid, from, to, fromMs }) => ({
    text: `guest ${vmid} from ${from} to ${to}`,
    direction: getRelease(to, fromMs) - getRelease(from, fromMs),
  }));
  return createVerdict('guests migrated from 8 to 9, and never from 9 to 8', [
    ...(migrations.some(({ direction }) => direction > 0) ? [] : ['no guest migrated from 8 to 9']),
    ...migrations.filter(({ direction }) => direction < 0).map(({ text }) => text),
  ]);
}

/** Publishes an update for Proxmox VE 9 with a new kernel, and applies the verdicts of the `run` proof to the run that installs it. */
async function verifyOrdinaryRun(fixture: ReleaseUpgradeFixture): Promise<readonly Verdict[]> {
  const { cluster, world, trixie } = fixture;
  await trixie.add(await listPackagesWithUpgradeFiles('trixie', 'v2'));
  const startedMs = Date.now();
  const { phase } = await runServiceToEnd(cluster);
  logWithElapsedTime(fixture, `the ordinary run is ${phase}`);
  await runAsOperator(cluster, 'proxroll status');
  const gathered = await gatherEvidence(cluster, world, startedMs);
  const evidence: RunEvidence = {
    ...gathered,
    suite: 'trixie',
    lastKernel: getKernelRelease('trixie', 'v2'),
    boots: new Map([...gathered.boots].map(([host, ids]) => [host, ids.slice(1)])),
    changes: gathered.changes.filter(({ atMs }) => atMs >= startedMs),
  };
  return [
    createVerdict('it finished', phase === 'finished' ? [] : [`it is ${phase}`]),
    ...verifyRunEvidence(evidence),
    ...(await verifyTemporaryChangesReverted(cluster)),
  ].map((verdict) => ({ ...verdict, obligation: `an ordinary run afterwards: ${verdict.obligation}` }));
}
