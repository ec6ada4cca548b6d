/**
 * The `real-boots` proof runs the package on a single node with a real kernel, GRUB and LVM. The verdicts rest on what that node has
 * recorded at each boot, and on dpkg's database.
 */
import { join } from 'node:path';
import type { LabRequest } from '../../cli/request.ts';
import { addTapToSwitch, createSwitch } from '../../hosts/network.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { getKernelPackageName, getKernelRelease } from '../../packages/proxmox-packages.ts';
import { LabAptRepository } from '../../packages/repository.ts';
import { prepareTools } from '../../tools.ts';
import { formatTable, formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';
import { prepareNodeDisk } from './disk.ts';
import { findUnexpectedBoots, readBoots, verifyRunEnd } from './evidence.ts';
import { listPackagesWithRealKernel } from './kernels.ts';
import { EmulatedNode, nodeName, tapDevice } from './node.ts';
import { installProxroll, runAsOperator, runDeadlineMs, waitForRunEnd, waitUntilIdle } from './operator.ts';
import type { realBootParts } from './parts.ts';

type PartName = (typeof realBootParts)[number];

const parts: Readonly<Record<PartName, (node: EmulatedNode) => Promise<readonly Verdict[]>>> = {
  reboot: installNewKernel,
  rollback: rollBackKernel,
  'power-cut': cutPowerDuringUpgrade,
};

/** The parts of each list share one node. */
const sequences: readonly (readonly PartName[])[] = [['reboot', 'rollback'], ['power-cut']];

export async function proveRealBoots(labRun: LabRun, { deb, only }: LabRequest): Promise<readonly Verdict[]> {
  const repository = new LabAptRepository('trixie', join(labRun.folder, 'repository'), await prepareTools());
  const image = await prepareNodeDisk(labRun, repository);
  await repository.add(await listPackagesWithRealKernel('v2'));
  await createSwitch();
  await addTapToSwitch(tapDevice);
  await repository.serve();

  const verdicts: Verdict[] = [];
  for (const sequence of sequences) {
    const last = sequence.map((name) => only.length === 0 || only.includes(name)).lastIndexOf(true);
    if (last === -1) continue;
    const node = await EmulatedNode.start(image, labRun);
    await installProxroll(node, deb);
    for (const name of sequence.slice(0, last + 1)) verdicts.push(...(await runPart(name, node)));
    await node.discard();
  }
  printHeading('proof: real boots');
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

async function runPart(name: PartName, node: EmulatedNode): Promise<readonly Verdict[]> {
  printHeading(name);
  const verdicts = (await parts[name](node)).map((verdict) => ({ ...verdict, obligation: `${name}: ${verdict.obligation}` }));
  const rows = (await readBoots(node)).map(({ bootId, release, build, unfinished }) => [bootId, release, build, unfinished.join(' ')]);
  printSection('boots', formatTable(['boot id', 'uname -r', 'uname -v', 'unfinished packages'], rows));
  console.log(formatVerdicts(verdicts));
  return verdicts;
}

async function installNewKernel(node: EmulatedNode): Promise<readonly Verdict[]> {
  await runAsOperator(node, 'systemctl', 'start', 'proxroll.service');
  const status = await waitForRunEnd(node);
  return [
    createVerdict('the node reboots once, and GRUB starts the new kernel', findUnexpectedBoots(await readBoots(node), ['v1', 'v2'])),
    ...(await verifyRunEnd(node, status)),
  ];
}

async function rollBackKernel(node: EmulatedNode): Promise<readonly Verdict[]> {
  await runAsOperator(node, 'proxroll', 'rollback', nodeName, '--yes');
  const rollback = await waitForRunEnd(node);
  const verdicts = [
    ...(await verifyRunEnd(node, rollback)),
    createVerdict('GRUB starts the previous kernel', findUnexpectedBoots(await readBoots(node), ['v1', 'v2', 'v1'])),
  ];
  await runAsOperator(node, 'systemctl', 'start', 'proxroll.service');
  const { phase, run } = await waitForRunEnd(node);
  verdicts.push(
    createVerdict('another run finishes', phase === 'finished' && run !== rollback.run ? [] : [`run ${run ?? ''} is ${phase}`]),
  );
  await runAsOperator(node, 'update-grub');
  await runAsOperator(node, 'systemctl', 'reboot');
  await waitUntilIdle(node);
  const boots = findUnexpectedBoots(await readBoots(node), ['v1', 'v2', 'v1', 'v1']);
  return [...verdicts, createVerdict('the kernel stays after that run, update-grub and a reboot', boots)];
}

/** The power fails while dpkg writes the new kernel's image. A reboot that nobody asked for pauses the run, but needs no repair by hand. */
async function cutPowerDuringUpgrade(node: EmulatedNode): Promise<readonly Verdict[]> {
  await runAsOperator(node, 'systemctl', 'start', 'proxroll.service');
  await waitForFile(node, `/boot/vmlinuz-${getKernelRelease('trixie', 'v2')}.dpkg-new`);
  await node.powerCycle();
  const { phase, paused } = await waitForRunEnd(node);
  await runAsOperator(node, 'proxroll', 'resume');
  const status = await waitForRunEnd(node);
  const boots = await readBoots(node);
  const unfinished = boots[1]?.unfinished ?? [];
  const isKernelUnfinished = unfinished.includes(`half-installed:${getKernelPackageName('trixie', 'v2')}`);
  return [
    createVerdict("the cut leaves the kernel's package half installed", isKernelUnfinished ? [] : [`dpkg had [${unfinished.join(', ')}]`]),
    createVerdict(
      'the run resumes by itself, and pauses to report the reboot',
      findMissingText(paused?.headline ?? `it is ${phase}`, /^pve1 rebooted before its upgrade finished$/),
    ),
    createVerdict('after `proxroll resume` alone, GRUB starts the new kernel', findUnexpectedBoots(boots, ['v1', 'v1', 'v2'])),
    ...(await verifyRunEnd(node, status)),
  ];
}

/** One process polls inside the node, so that the answer comes within a fraction of a second. */
async function waitForFile({ host }: EmulatedNode, path: string): Promise<void> {
  await host.run(['perl', '-e', 'select undef, undef, undef, 0.1 until -e $ARGV[0]', path], { timeoutMs: runDeadlineMs });
}
