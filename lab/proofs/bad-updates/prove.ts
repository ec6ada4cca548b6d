/**
 * The `bad-updates` proof gives one of two nodes a bad kernel and a bad package, takes both back, and follows the next runs until the fixed
 * versions and a new kernel series are installed. The verdicts are based on what the hosts booted and what their package scripts logged.
 */
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll } from '../../operator/install.ts';
import { captureAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { startServiceFromTimer } from '../../operator/timer.ts';
import type { DebianPackage } from '../../packages/proxmox-packages.ts';
import { verifyJournalsIntact, verifyNoTemporaryChanges, verifyNoTransientUnits } from '../trouble/final-state.ts';
import { verifyTemporaryChangesReverted } from '../../verification/after-run.ts';
import { gatherEvidence } from '../../verification/gather-evidence.ts';
import { formatGuestTable, formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import {
  createVerdict,
  findMissingText,
  findQuorumLosses,
  verifyGuestsRunOnOriginalNodes,
  type Verdict,
} from '../../verification/verdict.ts';
import { findUnexpectedRun, observeRun, readKernelPin } from './observe-run.ts';
import {
  firmwarePackage,
  firmwareVersions,
  getKernels,
  getKernelSeries,
  getStubPackage,
  listBadPackages,
  listFixedPackages,
  listKernelPackages,
  listNextSeriesPackages,
  listPreinstalledPackages,
} from './packages.ts';

interface Fixture {
  readonly cluster: LabCluster;
  /** The node that gets the bad update. */
  readonly affected: string;
}

export async function proveBadUpdates(labRun: LabRun, { deb, suite }: LabRequest): Promise<readonly Verdict[]> {
  const cluster = await LabCluster.make({ suite, nodes: 2, firmwareMs: 2_000, proxmoxPackages: listPreinstalledPackages(suite) }, labRun);
  await cluster.start();
  const oneVmPerNode = Object.entries(buildDefaultGuests(2)).filter(([, { name }]) => name?.startsWith('web'));
  const world = await attachSimulatedCluster(cluster, Object.fromEntries(oneVmPerNode));
  const beganMs = Date.now();
  await installProxroll(cluster, { deb });
  // Between them, the two suites roll back the node that runs proxroll and a node that it reaches over SSH.
  const fixture = { cluster, affected: suite === 'trixie' ? 'pve1' : 'pve2' };

  const verdicts: Verdict[] = [];
  for (const part of [installBadUpdate, rollBackKernel, rollBackPackage, runWithoutFix, runWithFixAndNewSeries, takeNewSeries]) {
    const partVerdicts = await part(fixture);
    console.log(formatVerdicts(partVerdicts));
    verdicts.push(...partVerdicts);
  }

  const evidence = await gatherEvidence(cluster, world, beganMs);
  verdicts.push(
    createVerdict(
      'no VM was interrupted',
      evidence.guests.filter(({ interruptions }) => interruptions > 0).map(({ title }) => title),
    ),
    ...verifyGuestsRunOnOriginalNodes(evidence),
    createVerdict('quorum was never lost', findQuorumLosses(evidence)),
    createVerdict(
      'dpkg has no half-installed packages',
      [...evidence.audit.values()].filter((text) => text.trim() !== ''),
    ),
    ...(await verifyTemporaryChangesReverted(cluster)),
    await verifyNoTransientUnits(cluster),
    await verifyNoTemporaryChanges(cluster),
    await verifyJournalsIntact(cluster),
  );
  printHeading(`proof: bad updates, ${suite}`);
  printSection('guests', formatGuestTable(evidence));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

async function installBadUpdate({ cluster, affected }: Fixture): Promise<readonly Verdict[]> {
  const { suite } = cluster.plan;
  // On a real node, only proxmox-ve is marked as installed by hand.
  await runAsOperatorOrThrow(cluster, 'apt-mark auto qemu-server', affected);
  await publish(cluster, listBadPackages(suite));
  const run = await observeRun(cluster, () => captureAsOperator(cluster, `proxroll run --node ${affected} --yes`));
  const { bad } = getKernels(suite);
  return [
    createVerdict(
      `${affected} gets the bad kernel and the bad firmware`,
      findUnexpectedRun(run, { [affected]: { boots: [bad], installs: [...describeKernel(bad), ...describeFirmware(cluster, 'bad')] } }),
    ),
  ];
}

async function rollBackKernel({ cluster, affected }: Fixture): Promise<readonly Verdict[]> {
  const { good } = getKernels(cluster.plan.suite);
  const run = await observeRun(cluster, () => captureAsOperator(cluster, `proxroll rollback ${affected} --yes`));
  const pin = await readKernelPin(cluster, affected);
  return [
    createVerdict('one command returns the node to its previous kernel', findUnexpectedRun(run, { [affected]: { boots: [good] } })),
    createVerdict('that kernel is pinned', pin === good ? [] : [`the pin is "${pin}"`]),
  ];
}

async function rollBackPackage({ cluster, affected }: Fixture): Promise<readonly Verdict[]> {
  const command = `proxroll rollback ${affected} --package ${firmwarePackage} --yes`;
  const run = await observeRun(cluster, () => captureAsOperator(cluster, command));
  const { stdout: automatic } = await captureAsOperator(cluster, 'apt-mark showauto qemu-server', affected);
  return [
    createVerdict(
      'one command downgrades the firmware and the package that needs it',
      findUnexpectedRun(run, { [affected]: { installs: describeFirmware(cluster, 'good') } }),
    ),
    createVerdict('the downgraded dependant is still marked as automatic', findMissingText(automatic, /^qemu-server$/m)),
  ];
}

async function runWithoutFix({ cluster }: Fixture): Promise<readonly Verdict[]> {
  const { suite } = cluster.plan;
  const [wanted, unwanted] = [getStubPackage(suite, 'v2', 'pve-container'), getStubPackage(suite, 'v2', 'pve-firewall')];
  await publish(cluster, [wanted, unwanted]);
  await runAsOperatorOrThrow(cluster, `proxroll reject ${unwanted.name} ${unwanted.version} --reason 'drops packets' && proxroll reject`);
  const run = await observeRun(cluster, () => startServiceFromTimer(cluster));
  const { stdout: updates } = await captureAsOperator(cluster, 'proxroll updates --refresh');
  const installs = [`${wanted.name} ${wanted.version}`];
  return [
    createVerdict(
      'the next run installs the other update, and nothing that was rolled back, skipped or rejected',
      findUnexpectedRun(run, { pve1: { installs }, pve2: { installs } }),
    ),
    createVerdict('the overview names what is rejected, and shows no node as up to date', [
      ...findMissingText(updates, new RegExp(`rejected:\\s+${firmwarePackage}`)),
      ...updates.split('\n').filter((line) => /^pve\d +up to/.test(line)),
    ]),
  ];
}

async function runWithFixAndNewSeries({ cluster, affected }: Fixture): Promise<readonly Verdict[]> {
  const { suite } = cluster.plan;
  const { fixed, nextSeries } = getKernels(suite);
  await publish(cluster, [...listFixedPackages(suite), ...listNextSeriesPackages(suite)]);
  const { stdout: findings } = await captureAsOperator(cluster, 'proxroll check');
  const run = await observeRun(cluster, () => startServiceFromTimer(cluster));
  const pin = await readKernelPin(cluster, affected);
  const expected = { boots: [fixed], installs: [...describeKernel(fixed), ...describeFirmware(cluster, 'fixed')] };
  const seriesPattern = new RegExp(`series.*${getKernelSeries(nextSeries).replace('.', '\\.')}`);
  return [
    createVerdict('check announces the new series', findMissingText(findings, seriesPattern)),
    createVerdict(
      'the timer installs the fixed versions, and nothing of the new series',
      findUnexpectedRun(run, { pve1: expected, pve2: expected }),
    ),
    createVerdict('the timer says that it holds the series back', findMissingText(run.log, seriesPattern)),
    createVerdict('the pin is lifted', pin === '' ? [] : [`the pin is "${pin}"`]),
  ];
}

async function takeNewSeries({ cluster }: Fixture): Promise<readonly Verdict[]> {
  const { suite } = cluster.plan;
  const run = await observeRun(cluster, () => captureAsOperator(cluster, 'proxroll run --node pve2 --yes'));
  const installs = listNextSeriesPackages(suite).map(({ name, version }) => `${name} ${version}`);
  return [
    createVerdict(
      "an operator's run takes the new series at once",
      findUnexpectedRun(run, { pve2: { boots: [getKernels(suite).nextSeries], installs } }),
    ),
  ];
}

/** Publishes packages and refreshes the package lists on every node, as pve-daily-update does each night. */
async function publish(cluster: LabCluster, packages: readonly DebianPackage[]): Promise<void> {
  await cluster.repository.add(packages);
  await Promise.all(cluster.nodes.map(({ address }) => cluster.ssh.run(address, 'apt-get -q --error-on=any update')));
}

function describeKernel(kernel: string): readonly string[] {
  return listKernelPackages(kernel).map(({ name, version }) => `${name} ${version}`);
}

/** Names a version of the firmware together with the qemu-server that belongs to it. */
function describeFirmware({ plan }: LabCluster, role: keyof typeof firmwareVersions): readonly string[] {
  const { version } = getStubPackage(plan.suite, role === 'good' ? 'v1' : 'v2', 'qemu-server');
  return [`${firmwarePackage} ${firmwareVersions[role]}`, `qemu-server ${version}`];
}
