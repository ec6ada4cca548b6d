/**
 * Trying a kernel once: the running one is pinned as the default, and the boot loader is told to take another for one boot. That is read back,
 * since firmware may refuse to write.
 */
import type { KernelTrial, BootOnceLoader } from '../../../../model/cluster/node.ts';
import type { ShellCommand } from '../../../../ports/shell.ts';
import {
  readOnlyCommand,
  mutatingCommand,
  runOrThrow,
  assertNotOption,
  commandTimeoutsMs,
  type HostShell,
} from '../../../../clients/core/command.ts';
import { grubVariableQuery } from '../../../../clients/linux/grub-default.ts';
import { getLoaderVariablePath } from './boot-once.ts';
import {
  rawQuery,
  textQuery,
  unparsableOutput,
  runQuery,
  isFileNotFound,
  type OutputOrigin,
  type Query,
} from '../../../../clients/core/query.ts';

/** Copies kernels and what is pinned to every EFI partition. */
function refreshCommand(): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.loader, 'proxmox-boot-tool', 'refresh');
}

/** @param entry empty to take back what was set */
function oneShotCommand(entry: string): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.file, 'bootctl', 'set-oneshot', assertNotOption(entry));
}

/** As proxmox-boot-tool names it. */
export function getSystemdBootEntry(kernel: string): string {
  return `proxmox-${kernel}.conf`;
}

/** The entry that systemd-boot will take once. @throws CommandFailedError, UnparsableOutputError */
export const oneShotBootEntryQuery: Query<string | 'none'> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'od', '-An', '-v', '-tx1', getLoaderVariablePath('LoaderEntryOneShot')),
  (answer, source, fail) => {
    if (isFileNotFound(answer)) return 'none';
    if (answer.exitCode !== 0) throw fail();
    const words = answer.stdout.trim().split(/\s+/);
    if (words.length < 6 || words.some((word) => !/^[0-9a-f]{2}$/.test(word))) throw unparsableOutput(source, 'the bytes', answer.stdout);
    // Four bytes of attributes, then a text in UTF-16 that ends with a zero.
    const text = Buffer.from(words.slice(4).join(''), 'hex')
      .toString('utf16le')
      .replace(/(?<!\0)\0+$/, '');
    return text === '' ? 'none' : text;
  },
);

/** The entry that GRUB will take once. @throws CommandFailedError, UnparsableOutputError */
export const grubNextEntryQuery: Query<string | 'none'> = grubVariableQuery('next_entry');

/** GRUB's list, as `update-grub` writes it. @throws CommandFailedError, UnparsableOutputError */
export const grubMenuQuery: Query<ReadonlyMap<string, string>> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/boot/grub/grub.cfg'),
  parseGrubEntries,
);

/**
 * @returns the entry of every kernel, by release, as `grub-reboot` wants it
 * @throws UnparsableOutputError for a list that does not take an entry for one boot, or has no kernels
 */
export function parseGrubEntries(text: string, source: OutputOrigin): ReadonlyMap<string, string> {
  if (!/^[ \t]*save_env next_entry$/m.test(text)) throw unparsableOutput(source, 'save_env next_entry', '');
  const [, submenu] = /^submenu .*\$menuentry_id_option '(gnulinux-advanced-[^'>]+)'/m.exec(text) ?? [];
  const entries = [...text.matchAll(/^[ \t]+menuentry .*\$menuentry_id_option '(gnulinux-[^'>\n]+)'/gm)].flatMap(([, id = '']) => {
    const [, kernel] = /^gnulinux-(.+)-advanced-./.exec(id) ?? [];
    return kernel === undefined ? [] : [[kernel, id] as const];
  });
  if (submenu === undefined || entries.length === 0) throw unparsableOutput(source, 'the kernels below the advanced options', '');
  return new Map(entries.map(([kernel, id]) => [kernel, `${submenu}>${id}`]));
}

/** Whether the loader will take it at the next boot. @throws CommandFailedError, UnparsableOutputError, ShellError */
export async function isKernelTrialArmed(at: HostShell, { by, kernel }: KernelTrial): Promise<boolean> {
  if (by === 'systemd-boot') return (await runQuery(at, oneShotBootEntryQuery)) === getSystemdBootEntry(kernel);
  const next = await runQuery(at, grubNextEntryQuery);
  return next !== 'none' && (await runQuery(at, grubMenuQuery)).get(kernel) === next;
}

/** Without EFI partitions of proxmox-boot-tool a pin writes GRUB's list anew, with them only `refresh` does (its manual). The default first: if this is interrupted, the node boots the kernel that it runs. May be done twice. @throws CommandFailedError, UnparsableOutputError, ShellError */
export async function armKernelTrial(at: HostShell, { by, kernel, before }: KernelTrial): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.loader, 'proxmox-boot-tool', 'kernel', 'pin', assertNotOption(before)));
  if (by === 'systemd-boot') {
    await runOrThrow(at, refreshCommand());
    await runOrThrow(at, oneShotCommand(getSystemdBootEntry(kernel)));
    return;
  }
  const entry = (await runQuery(at, grubMenuQuery)).get(kernel);
  if (entry === undefined) throw unparsableOutput({ host: at.host.name, command: 'cat /boot/grub/grub.cfg' }, `kernel ${kernel}`, '');
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.dpkg, 'grub-reboot', assertNotOption(entry)));
}

/** Unsets the entry for one boot, if it is still there. @throws CommandFailedError, UnparsableOutputError, ShellError */
export async function clearOneShotBootEntry(at: HostShell, by: BootOnceLoader): Promise<void> {
  if (by === 'systemd-boot') {
    if ((await runQuery(at, oneShotBootEntryQuery)) !== 'none') await runOrThrow(at, oneShotCommand(''));
  } else if ((await runQuery(at, grubNextEntryQuery)) !== 'none')
    await runOrThrow(at, mutatingCommand(commandTimeoutsMs.file, 'grub-editenv', '/boot/grub/grubenv', 'unset', 'next_entry'));
}

/** Makes the newest kernel the default again. May be done twice. @throws CommandFailedError, ShellError */
export async function unpinKernel(at: HostShell, by: BootOnceLoader): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.loader, 'proxmox-boot-tool', 'kernel', 'unpin'));
  if (by === 'systemd-boot') await runOrThrow(at, refreshCommand());
}
