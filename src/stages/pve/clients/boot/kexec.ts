/**
 * Quick boots of a node: its running kernel starts the next one by kexec, with the command line that the boot loader would give. Firmware and boot
 * loader are skipped, and so is the reset of the hardware.
 */
import { mutatingCommand, assertNotOption, readOnlyCommand, commandTimeoutsMs, type HostShell } from '../../../../clients/core/command.ts';
import {
  rawQuery,
  runQuery,
  nonEmptyLines,
  matchOrThrow,
  textQuery,
  optionalFileQuery,
  unparsableOutput,
  type Query,
  type OutputOrigin,
} from '../../../../clients/core/query.ts';
import type { KernelFacts } from '../../../../model/cluster/node.ts';
import type { ShellCommand } from '../../../../ports/shell.ts';

/**
 * Drivers that do not leave their device ready for the next kernel, and why that is known. The reset of a boot makes up for it.
 * - nouveau: it had no shutdown of its own (Linux commit 310326bb7df4).
 * - nvidia: its modules must be unloaded before kexec.
 * - i915: newer graphics do not come up after kexec (seen with Meteor Lake).
 */
const kexecUnsafeDrivers = ['nouveau', 'nvidia', 'i915'] as const;

/** Which of these drivers are loaded. */
export const kexecUnsafeDriversQuery: Query<readonly string[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%n', ...kexecUnsafeDrivers.map((name) => `/sys/module/${name}`)),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode > 1) throw fail();
    return nonEmptyLines(stdout).map((line) => matchOrThrow(line, /^\/sys\/module\/(\w+)$/, 'a module', source)[0]);
  },
);

/** With Secure Boot the kernel is locked down, and takes no other from programs. `man kernel_lockdown` */
export const isKernelLockedDownQuery: Query<boolean> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/sys/kernel/security/lockdown'),
  false,
  (text, source) => matchOrThrow(text, /^(?:\w+ )*\[(\w+)\](?: \w+)*\s*$/, 'the lockdown', source)[0] !== 'none',
);

/** Somebody has switched kexec off until the next boot, or the kernel was built without it. */
export const isKexecDisabledQuery: Query<boolean> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/sys/kernel/kexec_load_disabled'),
  true,
  (text, source) => matchOrThrow(text, /^([01])\s*$/, 'whether it is off', source)[0] === '1',
);

/**
 * Whether the running kernel was started by kexec: the type that a boot loader gives itself, 13 for kexec (the kernel's x86 boot protocol). Seen: 208
 * after kexec; under EFI 114 after GRUB 2.06, and 33 after GRUB 2.12, which starts the kernel through its EFI stub.
 */
export const wasBootedByKexecQuery: Query<boolean> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/sys/kernel/bootloader_type'),
  (text, source) => Number(matchOrThrow(text, /^(\d{1,9})\s*$/, 'the type of the boot loader', source)[0]) >> 4 === 13,
);

/** What the boot loader would give to this kernel. @throws CommandFailedError, UnparsableOutputError, ShellError */
export async function readKernelCommandLine(at: HostShell, kernel: string, loader: KernelFacts['loader']): Promise<string> {
  if (loader?.kind === 'managed') return runQuery(at, kernelCmdlineQuery);
  return runQuery(
    at,
    textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', '/boot/grub/grub.cfg'), (text, source) =>
      parseGrubCommandLine(text, kernel, source),
    ),
  );
}

/** proxmox-boot-tool writes the first line of this file into every entry of systemd-boot. */
const kernelCmdlineQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/kernel/cmdline'),
  (text, source) => {
    const line = text.split('\n', 1)[0]?.trim() ?? '';
    if (!/(^|\s)root=/.test(line)) throw unparsableOutput(source, 'root=', line);
    return line;
  },
);

/** The first entry of a kernel; those for recovery come after it. @throws UnparsableOutputError also for what GRUB would replace */
export function parseGrubCommandLine(text: string, kernel: string, source: OutputOrigin): string {
  for (const line of text.split('\n')) {
    const [command = '', image = '', ...words] = line.trim().split(/\s+/);
    if (!/^linux(efi)?$/.test(command) || !image.endsWith(`/vmlinuz-${kernel}`)) continue;
    if (!words.some((word) => word.startsWith('root=')) || /["'$\\]/.test(line))
      throw unparsableOutput(source, `the command line of ${kernel}`, line);
    return words.join(' ');
  }
  throw unparsableOutput(source, `kernel ${kernel}`, '');
}

/** After how many seconds a panic of the running kernel ends in a reboot; 0 for never, below that at once. */
export const panicDelayQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/sys/kernel/panic'),
  (text, source) => matchOrThrow(text, /^(-?\d{1,9})\s*$/, 'the delay after a panic', source)[0],
);

/**
 * A kernel that panics, also of a driver in its initramfs, and an initramfs that does not find its disk, reboot through the firmware after 30
 * seconds. Once systemd runs a panic is as it was: systemd-sysctl reads this credential after all its files. (`sysctl.kernel.panic=` is set before
 * the initramfs begins, and a driver that panics there would end in a kernel that stands still.) Seen in `lab/quick-boot`.
 * @param panicDelay as the running kernel has it
 */
export function buildKexecLoadCommand(kernel: string, commandLine: string, panicDelay: string): ShellCommand {
  const rescue = /(^|\s)panic=/.test(commandLine) ? '' : ` panic=30 systemd.set_credential=sysctl.extra:kernel.panic=${panicDelay}`;
  const release = assertNotOption(kernel);
  return mutatingCommand(
    commandTimeoutsMs.loader,
    ...(['kexec', '--load', `/boot/vmlinuz-${release}`, `--initrd=/boot/initrd.img-${release}`] as const),
    `--command-line=${commandLine}${rescue}`,
  );
}

/** Whether a kernel is loaded that `kexec`, and newer `systemctl reboot`, would start. */
export const isKexecLoadedQuery: Query<boolean> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/sys/kernel/kexec_loaded'),
  false,
  (text, source) => matchOrThrow(text, /^([01])\s*$/, 'whether a kernel is loaded', source)[0] === '1',
);

/** Until this, or the next boot, `systemctl reboot` starts a loaded kernel by kexec too (systemd 257, not 252). No error if there is none. */
export const kexecUnloadCommand: ShellCommand = mutatingCommand(commandTimeoutsMs.loader, 'kexec', '--unload');
