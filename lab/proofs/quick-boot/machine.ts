/** This file prepares an emulated node with a task for each boot, and reads what happened from its serial port. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../command.ts';
import { buildEfiPartition, createEfiVariablesFile, buildGrubImage, assembleDiskImage } from '../loaders/disk.ts';
import { runEmulatorUntil } from '../loaders/machine.ts';
import type { EmulatorTools } from '../../vm/tools.ts';
import { uuid, type NodeDisk } from './disk.ts';

/** Three boots need a minute of CPU time, and on a busy machine they may get only a small share of a core. */
const bootTimeoutMs = 1_200_000;

/** The command that the node runs after one boot. */
export interface BootTask {
  readonly argv: readonly string[];
  /** The action that systemctl performs after the command. */
  readonly next: 'kexec' | 'reboot' | 'wait';
}

/** Returns a function that runs the node until an event has occurred a given number of times, and then returns all events. */
export async function prepareEmulatedNode(folder: string, node: NodeDisk, tasks: readonly BootTask[], tools: EmulatorTools) {
  const [disks, variables] = [await buildDisks(folder, node, tasks, tools), await createEfiVariablesFile(folder, tools)];
  return (what: RegExp, times: number): Promise<readonly string[]> =>
    runEmulatorUntil(folder, disks, variables, tools, bootTimeoutMs, (text) => {
      const course = parseSerialEvents(text, node);
      return course.filter((event) => what.test(event)).length < times ? undefined : course;
    });
}

const serialEventPatterns: readonly (readonly [RegExp, string])[] = [
  [/BdsDxe: starting/, 'firmware'],
  [/^Loading Linux (.+) \.\.\./, 'GRUB takes $1'],
  [/LAB: (.+)/, '$1'],
  [/Kernel panic/, 'kernel panic'],
  [/Gave up waiting for root/, 'the initramfs gives up'],
];

function parseSerialEvents(text: string, { kernels }: NodeDisk): readonly string[] {
  const plain = text.replaceAll(kernels.before, 'the kernel before').replaceAll(kernels.fresh, 'the new kernel');
  // The last line may be unfinished.
  const lines = plain.split(/[\r\n]+/).slice(0, -1);
  return lines.flatMap((line) => {
    for (const [pattern, description] of serialEventPatterns) {
      const found = pattern.exec(line);
      if (found !== null) return [description.replace('$1', found[1] ?? '')];
    }
    return [];
  });
}

/**
 * Returns the paths of the EFI disk and the root disk.
 *
 * @param tasks One task for each boot.
 */
async function buildDisks(
  folder: string,
  node: NodeDisk,
  tasks: readonly BootTask[],
  tools: EmulatorTools,
): Promise<readonly [string, string]> {
  const early = `search --no-floppy --fs-uuid --set=root ${uuid}\nset prefix=($root)/boot/grub\nconfigfile $prefix/grub.cfg\n`;
  const modules = 'part_gpt ext2 search search_fs_uuid configfile test linux';
  const loader = await buildGrubImage(folder, 'loader.efi', early, modules, tools);
  const esp = await buildEfiPartition(folder, [[loader, 'EFI/BOOT/BOOTX64.EFI']], tools);
  const root = join(folder, 'root.img');
  await run(['cp', '--sparse=always', join(node.folder, 'root.img'), root]);
  const commands = await Promise.all(
    tasks.map(async ({ argv, next }, position) => {
      const file = join(folder, `task-${position}`);
      await writeFile(file, `${[next, ...argv].join('\n')}\n`);
      return `write ${file} /lab/tasks/${position}\n`;
    }),
  );
  await writeFile(join(folder, 'debugfs'), commands.join(''));
  await run(['debugfs', '-w', '-f', join(folder, 'debugfs'), root]);
  return [await assembleDiskImage(folder, esp, undefined, tools), root];
}
