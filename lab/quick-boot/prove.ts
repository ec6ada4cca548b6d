/** Quick boots with real kernels in an emulated machine: what proxroll loads comes up, and what does not come up ends in a normal boot. */
import { parseGrubCommandLine, buildKexecLoadCommand } from '../../src/stages/pve/clients/boot/kexec.ts';
import { withTemporaryFolder } from '../loaders/prove.ts';
import { prepareEmulatorTools, type EmulatorTools } from '../loaders/tools.ts';
import { formatVerdicts } from '../verification/report.ts';
import type { Suite } from '../suite.ts';
import type { Verdict } from '../verification/verdict.ts';
import { nodeDisk, type NodeDisk } from './disk.ts';
import { prepareEmulatedNode } from './machine.ts';
import { quickBootOutcomes, type QuickBootOutcomeRow } from './outcomes.ts';

/** Prints what happened. The verdicts say whether that is what `outcomes.json` has. */
export async function proveQuickBoots(suite: Suite, record: boolean): Promise<readonly Verdict[]> {
  const [tools, node] = [await prepareEmulatorTools(suite), await nodeDisk(suite)];
  const rows: readonly QuickBootOutcomeRow[] = await Promise.all([
    withTemporaryFolder(async (folder) => ({ what: 'a kernel that works', course: await observeWorkingKernel(folder, node, tools) })),
    withTemporaryFolder(async (folder) => ({
      what: 'kernels that do not come up',
      course: await observeFailingKernels(folder, node, tools),
    })),
  ]);
  for (const { what, course } of rows) console.log(`${suite}: ${what}\n${course.map((event) => `  ${event}\n`).join('')}`);
  if (record) await quickBootOutcomes.record(suite, rows);
  const verdicts = await quickBootOutcomes.compare(suite, rows);
  console.log(formatVerdicts(verdicts));
  return verdicts;
}

/** The plug is pulled after the first loading; then comes a quick boot, and with another kernel loaded a normal reboot. */
async function observeWorkingKernel(folder: string, node: NodeDisk, tools: EmulatorTools): Promise<readonly string[]> {
  const { argv } = buildKexecLoadCommand(node.kernels.fresh, getKernelCommandLine(node), '7');
  const untilIt = await prepareEmulatedNode(
    folder,
    node,
    (['wait', 'kexec', 'reboot'] as const).map((next) => ({ argv, next })),
    tools,
  );
  return [...(await untilIt(/^exit code/, 1)), 'the plug is pulled', ...(await untilIt(/ is up/, 3))];
}

/** One whose initramfs does not find its disk, and one that panics because the first program of its initramfs ends. */
async function observeFailingKernels(folder: string, node: NodeDisk, tools: EmulatorTools): Promise<readonly string[]> {
  const lines = [getKernelCommandLine(node).replace(/UUID=\w+/, 'UUID=00000000'), `${getKernelCommandLine(node)} rdinit=/bin/uname`];
  const tasks = lines.map((line) => ({ argv: buildKexecLoadCommand(node.kernels.fresh, line, '7').argv, next: 'kexec' }) as const);
  return (await prepareEmulatedNode(folder, node, tasks, tools))(/ is up/, 3);
}

function getKernelCommandLine({ menu, kernels }: NodeDisk): string {
  return parseGrubCommandLine(menu, kernels.fresh, { host: 'lab', command: 'cat' });
}
