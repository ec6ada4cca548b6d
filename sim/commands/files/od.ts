/** Simulates `od -An -v -tx1 FILE` for the EFI variables of systemd's boot loader interface. */
import { readEfiVariable } from '../../hosts/boot-loader.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulateOd(process: SimProcess): number {
  const path = process.argv.at(-1) ?? '';
  const name = /^\/sys\/firmware\/efi\/efivars\/(\w+)-[0-9a-f-]{36}$/.exec(path)?.[1];
  const bytes = name === undefined ? undefined : readEfiVariable(process.node, name);
  if (bytes === undefined) return process.fail(1, `od: ${path}: No such file or directory`);
  for (let index = 0; index < bytes.length; index += 16)
    process.out(
      bytes
        .slice(index, index + 16)
        .map((byte) => ` ${byte.toString(16).padStart(2, '0')}`)
        .join(''),
    );
  return 0;
}
