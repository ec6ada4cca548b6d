/**
 * Sets up a trial boot of a new kernel: the running kernel is pinned as the default, and the new kernel is selected for the next boot only.
 * The selection is read back afterwards, because the firmware may refuse to store it.
 */
import type { KernelTrialBoot, BootOnceLoader } from '../../../../model/cluster/node.ts';
import type { ShellCommand } from '../../../../ports/shell.ts';
import {
  readOnlyCommand,
  mutatingCommand,
  runCommandOrThrow,
  assertNotCliOption,
  commandTimeoutsMs,
  type HostShell,
} from '../../../../clients/core/command.ts';
import { grubEnvVariableQuery } from '../../../../clients/linux/kernel/grub-default.ts';
import { getBootLoaderEfiVariablePath } from './boot-once.ts';
import {
  rawQuery,
  textQuery,
  createUnparsableOutputError,
  runQuery,
  isFileNotFound,
  type CommandOutputOrigin,
  type Query,
} from '../../../../clients/core/query.ts';

/** Builds the command that copies the kernels and the kernel pin to every EFI system partition. */
function refreshCommand(): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.loader, 'proxmox-boot-tool', 'refresh');
}

/** Builds the command that selects a systemd-boot entry for the next boot only. An empty `entry` clears the selection. */
function oneShotCommand(entry: string): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.file, 'bootctl', 'set-oneshot', assertNotCliOption(entry));
}

/** Returns the name that proxmox-boot-tool gives to a kernel's boot entry. */
export function getSystemdBootEntry(kernel: string): string {
  return `proxmox-${kernel}.conf`;
}

/**
 * Reads the entry that systemd-boot will use for the next boot only.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const oneShotBootEntryQuery: Query<string | 'none'> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'od', '-An', '-v', '-tx1', getBootLoaderEfiVariablePath('LoaderEntryOneShot')),
  (result, source, fail) => {
    if (isFileNotFound(result)) return 'none';
    if (result.exitCode !== 0) throw fail();
    const bytes = result.stdout.trim().split(/\s+/);
    if (bytes.length < 6 || bytes.some((byte) => !/^[0-9a-f]{2}$/.test(byte)))
      throw createUnparsableOutputError(source, 'the systemd-boot entry stored in an EFI variable', result.stdout);
    // The variable has four attribute bytes and then a null-terminated UTF-16 string.
    const text = Buffer.from(bytes.slice(4).join(''), 'hex')
      .toString('utf16le')
      .replace(/(?<!\0)\0+$/, '');
    return text === '' ? 'none' : text;
  },
);

/**
 * Reads the entry that GRUB will use for the next boot only.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const grubNextEntryQuery: Query<string | 'none'> = grubEnvVariableQuery('next_entry');

/**
 * Reads the GRUB menu that `update-grub` generates.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const grubMenuQuery: Query<ReadonlyMap<string, string>> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/boot/grub/grub.cfg'),
  parseGrubEntries,
);

/**
 * Maps each kernel release to its menu entry, in the form that `grub-reboot` expects.
 *
 * @throws UnparsableOutputError if the menu has no kernels or does not support one-shot entries.
 */
export function parseGrubEntries(text: string, source: CommandOutputOrigin): ReadonlyMap<string, string> {
  if (!/^[ \t]*save_env next_entry$/m.test(text)) throw createUnparsableOutputError(source, 'save_env next_entry', '');
  const [, submenu] = /^submenu .*\$menuentry_id_option '(gnulinux-advanced-[^'>]+)'/m.exec(text) ?? [];
  const entries = [...text.matchAll(/^[ \t]+menuentry .*\$menuentry_id_option '(gnulinux-[^'>\n]+)'/gm)].flatMap(([, id = '']) => {
    const [, kernel] = /^gnulinux-(.+)-advanced-./.exec(id) ?? [];
    return kernel === undefined ? [] : [[kernel, id] as const];
  });
  if (submenu === undefined || entries.length === 0)
    throw createUnparsableOutputError(source, 'the kernels under "Advanced options" in the GRUB menu', '');
  return new Map(entries.map(([kernel, id]) => [kernel, `${submenu}>${id}`]));
}

/**
 * Returns whether the boot loader will use the trial kernel at the next boot.
 *
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function isKernelTrialArmed(target: HostShell, { by, kernel }: KernelTrialBoot): Promise<boolean> {
  if (by === 'systemd-boot') return (await runQuery(target, oneShotBootEntryQuery)) === getSystemdBootEntry(kernel);
  const next = await runQuery(target, grubNextEntryQuery);
  return next !== 'none' && (await runQuery(target, grubMenuQuery)).get(kernel) === next;
}

/**
 * Selects the new kernel for a single boot. The running kernel must be pinned first, so that an interruption leaves the node booting its
 * current kernel. The function is idempotent.
 *
 * Pinning regenerates the GRUB menu, but EFI partitions managed by proxmox-boot-tool are updated only by `refresh` (see its manual).
 *
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function armKernelTrial(target: HostShell, { by, kernel }: KernelTrialBoot): Promise<void> {
  if (by === 'systemd-boot') {
    await runCommandOrThrow(target, refreshCommand());
    await runCommandOrThrow(target, oneShotCommand(getSystemdBootEntry(kernel)));
    return;
  }
  const entry = (await runQuery(target, grubMenuQuery)).get(kernel);
  if (entry === undefined)
    throw createUnparsableOutputError({ host: target.host.name, command: 'cat /boot/grub/grub.cfg' }, `kernel ${kernel}`, '');
  await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.dpkg, 'grub-reboot', assertNotCliOption(entry)));
}

/**
 * Clears the one-shot boot entry if it is still set.
 *
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function clearOneShotBootEntry(target: HostShell, by: BootOnceLoader): Promise<void> {
  if (by === 'systemd-boot') {
    if ((await runQuery(target, oneShotBootEntryQuery)) !== 'none') await runCommandOrThrow(target, oneShotCommand(''));
  } else if ((await runQuery(target, grubNextEntryQuery)) !== 'none')
    await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.file, 'grub-editenv', '/boot/grub/grubenv', 'unset', 'next_entry'));
}

/**
 * Makes the newest kernel the default again. The function is idempotent.
 *
 * @throws CommandFailedError, ShellError
 */
export async function unpinKernel(target: HostShell, by: BootOnceLoader): Promise<void> {
  await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.loader, 'proxmox-boot-tool', 'kernel', 'unpin'));
  if (by === 'systemd-boot') await runCommandOrThrow(target, refreshCommand());
}
