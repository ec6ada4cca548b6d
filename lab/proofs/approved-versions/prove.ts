/**
 * The `approved-versions` proof changes a real apt repository between the approval of a plan and the timer's run.
 *
 * The timer must install exactly the approved versions. In a second run, an approved kernel and library have left the repository, and the
 * report must name them and what needs them.
 */
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findUnexpectedRun, observeRun } from '../bad-updates/observe-run.ts';
import { getKernels, listKernelPackages, listPreinstalledPackages } from '../bad-updates/packages.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll } from '../../operator/install.ts';
import { captureAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { startServiceFromTimer } from '../../operator/timer.ts';
import type { DebianPackage } from '../../packages/proxmox-packages.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';

const stub = (name: string, version: string, ...depends: readonly string[]): DebianPackage => ({
  name,
  version,
  ...(depends.length === 0 ? {} : { depends }),
});

export async function proveApprovedVersions(labRun: LabRun, { deb, suite }: LabRequest): Promise<readonly Verdict[]> {
  const proxmoxPackages = [...listPreinstalledPackages(suite), ...['lab-library', 'lab-tool', 'lab-other'].map((name) => stub(name, '1'))];
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000, proxmoxPackages }, labRun);
  await cluster.start();
  await attachSimulatedCluster(cluster, buildDefaultGuests(1));
  await installProxroll(cluster, { deb });
  await appendFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), 'timer: approved-plans\n');

  const verdicts = [...(await runWithNewerVersions(cluster)), ...(await runWithoutApprovedVersions(cluster))];
  const { stdout: preferences } = await captureAsOperator(cluster, 'cat /etc/apt/preferences /etc/apt/preferences.d/* 2>/dev/null; true');
  verdicts.push(createVerdict('no pin stays on the node', preferences.includes('lab-') ? [preferences] : []));
  printHeading(`proof: approved versions, ${suite}`);
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/** The kernel is behind a meta package, and the newer `lab-tool` brings a new package. */
async function runWithNewerVersions(cluster: LabCluster): Promise<readonly Verdict[]> {
  const { skipped: approvedKernel, bad: newerKernel } = getKernels(cluster.plan.suite);
  const approved = [...listKernelPackages(approvedKernel), stub('lab-tool', '2')];
  await cluster.repository.add(approved);
  await runAsOperatorOrThrow(cluster, 'proxroll approve --yes');
  await cluster.repository.add([
    ...listKernelPackages(newerKernel),
    stub('lab-tool', '3', 'lab-new'),
    stub('lab-new', '1'),
    stub('lab-other', '2'),
  ]);
  const run = await observeRun(cluster, () => startServiceFromTimer(cluster));
  const installs = approved.map(({ name, version }) => `${name} ${version}`);
  const { stdout: updates } = await captureAsOperator(cluster, 'proxroll updates --refresh --json');
  const [node] = (JSON.parse(updates) as { readonly machines: readonly { readonly status: string }[] }).machines;
  return [
    createVerdict(
      'the timer installs exactly the approved versions, and boots the approved kernel',
      findUnexpectedRun(run, { pve1: { boots: [approvedKernel], installs } }),
    ),
    createVerdict('the report names what is left', await listMissingInReport(cluster, 'pve1 not approved: ')),
    createVerdict('the node is not up to date', node === undefined || node.status === 'up-to-date' ? [updates] : []),
  ];
}

/** A kernel counts as a security update. The one that is approved here is replaced, as is the library that `lab-tool` needs. */
async function runWithoutApprovedVersions(cluster: LabCluster): Promise<readonly Verdict[]> {
  const { bad: approvedKernel, fixed: newerKernel } = getKernels(cluster.plan.suite);
  await cluster.repository.add([stub('lab-library', '2'), stub('lab-tool', '4', 'lab-library (>= 2)')]);
  await runAsOperatorOrThrow(cluster, 'proxroll approve --yes');
  await cluster.repository.add([...listKernelPackages(newerKernel), stub('lab-library', '3')]);
  await cluster.repository.remove([...listKernelPackages(approvedKernel), stub('lab-library', '2')]);
  const run = await observeRun(cluster, () => startServiceFromTimer(cluster));
  return [
    createVerdict(
      'without the approved kernel and library, the timer installs only the approved update that needs neither',
      findUnexpectedRun(run, { pve1: { installs: ['lab-other 2'] } }),
    ),
    createVerdict(
      'the report names the remaining work, and warns of the security update',
      await listMissingInReport(cluster, 'approved, but no longer available: ', 'an approved security update can no longer be installed'),
    ),
  ];
}

async function listMissingInReport(cluster: LabCluster, ...phrases: readonly string[]): Promise<readonly string[]> {
  const report = (await captureAsOperator(cluster, 'proxroll report --verbose')).stdout.replaceAll(/\s+/g, ' ');
  return phrases.filter((phrase) => !report.includes(phrase)).map((phrase) => `missing: ${phrase}`);
}
