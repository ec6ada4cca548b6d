/**
 * The `quick-boot` proof starts real kernels with kexec in an emulated machine. A working kernel must come up, and a broken one
 * must lead to a normal boot.
 */
import { parseGrubCommandLine, buildKexecLoadCommand } from '../../../src/stages/pve/clients/boot/kexec.ts';
import { withTemporaryFolder } from '../loaders/prove.ts';
import { prepareEmulatorTools, type EmulatorTools } from '../../vm/tools.ts';
import { formatVerdicts } from '../../verification/report.ts';
import type { Suite } from '../../suite.ts';
import type { Verdict } from '../../verification/verdict.ts';
import { nodeDisk, type NodeDisk } from './disk.ts';
import { prepareEmulatedNode } from './machine.ts';
import { quickBootOutcomes, type QuickBootOutcomeRow } from './outcomes.ts';

/** Prints what happened and compares it with `outcomes.json`. */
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

/** Cuts the power after the kernel was first loaded, then does a quick boot, and finally does a normal reboot with a kernel loaded. */
async function observeWorkingKernel(folder: string, node: NodeDisk, tools: EmulatorTools): Promise<readonly string[]> {
  const { argv } = buildKexecLoadCommand(node.kernels.fresh, getKernelCommandLine(node), '7');
  const runUntil = await prepareEmulatedNode(
    folder,
    node,
    (['wait', 'kexec', 'reboot'] as const).map((next) => ({ argv, next })),
    tools,
  );
  return [...(await runUntil(/^exit code/, 1)), 'the plug is pulled', ...(await runUntil(/ is up/, 3))];
}

/** Tries one kernel whose initramfs cannot find its disk, and one that panics because its init process exits. */
async function observeFailingKernels(folder: string, node: NodeDisk, tools: EmulatorTools): Promise<readonly string[]> {
  const lines = [getKernelCommandLine(node).replace(/UUID=\w+/, 'UUID=00000000'), `${getKernelCommandLine(node)} rdinit=/bin/uname`];
  const tasks = lines.map((line) => ({ argv: buildKexecLoadCommand(node.kernels.fresh, line, '7').argv, next: 'kexec' }) as const);
  return (await prepareEmulatedNode(folder, node, tasks, tools))(/ is up/, 3);
}

function getKernelCommandLine({ menu, kernels }: NodeDisk): string {
  return parseGrubCommandLine(menu, kernels.fresh, { host: 'lab', command: 'cat' });
}
