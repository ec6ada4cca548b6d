/** Simulates `kexec --load` and `kexec --unload`. */
import type { SimProcess } from '../../hosts/process.ts';

export function simulateKexec(process: SimProcess): number {
  const { argv, node } = process;
  if (argv[1] === '--unload') {
    node.loadedKernel = undefined;
    return 0;
  }
  const [, kernel] = /^\/boot\/vmlinuz-(.+)$/.exec(argv[2] ?? '') ?? [];
  if (argv[1] !== '--load' || kernel === undefined) return process.fail(1, `kexec: unrecognized option '${argv[1] ?? ''}'`);
  if (!node.kernels.includes(kernel)) return process.fail(1, `Cannot open \`/boot/vmlinuz-${kernel}': No such file or directory`);
  node.loadedKernel = kernel;
  return 0;
}
