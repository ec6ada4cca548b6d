/** Quick boots with real kernels in an emulated machine: what proxroll loads comes up, and what does not come up ends in a normal boot. */
import { parseGrubCommandLine, buildKexecLoadCommand } from '../../src/stages/pve/clients/boot/kexec.ts';
import { inFolder } from '../loaders/prove.ts';
import { loaderTools, type LoaderTools } from '../loaders/tools.ts';
import { verdictsText } from '../proof-text.ts';
import type { Suite } from '../suite.ts';
import type { Verdict } from '../verdict.ts';
import { nodeDisk, type NodeDisk } from './disk.ts';
import { machineWith } from './machine.ts';
import { quickBootOutcomes, type QuickBootRow } from './outcomes.ts';

/** Prints what happened. The verdicts say whether that is what `outcomes.json` has. */
export async function proveQuickBoots(suite: Suite, record: boolean): Promise<readonly Verdict[]> {
  const [tools, node] = [await loaderTools(suite), await nodeDisk(suite)];
  const rows: readonly QuickBootRow[] = await Promise.all([
    inFolder(async (folder) => ({ what: 'a kernel that works', course: await works(folder, node, tools) })),
    inFolder(async (folder) => ({ what: 'kernels that do not come up', course: await fails(folder, node, tools) })),
  ]);
  for (const { what, course } of rows) console.log(`${suite}: ${what}\n${course.map((event) => `  ${event}\n`).join('')}`);
  if (record) await quickBootOutcomes.record(suite, rows);
  const verdicts = await quickBootOutcomes.compare(suite, rows);
  console.log(verdictsText(verdicts));
  return verdicts;
}

/** The plug is pulled after the first loading; then comes a quick boot, and with another kernel loaded a normal reboot. */
async function works(folder: string, node: NodeDisk, tools: LoaderTools): Promise<readonly string[]> {
  const { argv } = buildKexecLoadCommand(node.kernels.fresh, lineOf(node), '7');
  const untilIt = await machineWith(
    folder,
    node,
    (['wait', 'kexec', 'reboot'] as const).map((next) => ({ argv, next })),
    tools,
  );
  return [...(await untilIt(/^exit code/, 1)), 'the plug is pulled', ...(await untilIt(/ is up/, 3))];
}

/** One whose initramfs does not find its disk, and one that panics because the first program of its initramfs ends. */
async function fails(folder: string, node: NodeDisk, tools: LoaderTools): Promise<readonly string[]> {
  const lines = [lineOf(node).replace(/UUID=\w+/, 'UUID=00000000'), `${lineOf(node)} rdinit=/bin/uname`];
  const tasks = lines.map((line) => ({ argv: buildKexecLoadCommand(node.kernels.fresh, line, '7').argv, next: 'kexec' }) as const);
  return (await machineWith(folder, node, tasks, tools))(/ is up/, 3);
}

function lineOf({ menu, kernels }: NodeDisk): string {
  return parseGrubCommandLine(menu, kernels.fresh, { host: 'lab', command: 'cat' });
}
