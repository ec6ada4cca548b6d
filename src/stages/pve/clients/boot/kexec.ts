/**
 * Queries and commands for quick boots. The running kernel starts the next one with kexec, using the boot loader's command line. This
 * skips the firmware, the boot loader and the hardware reset.
 */
import {
  mutatingCommand,
  assertNotCliOption,
  readOnlyCommand,
  commandTimeoutsMs,
  type HostShell,
} from '../../../../clients/core/command.ts';
import {
  rawQuery,
  runQuery,
  nonEmptyLines,
  matchOutputOrThrow,
  textQuery,
  optionalFileQuery,
  createUnparsableOutputError,
  type Query,
  type CommandOutputOrigin,
} from '../../../../clients/core/query.ts';
import type { KernelFacts } from '../../../../model/cluster/node.ts';
import type { ShellCommand } from '../../../../ports/shell.ts';

/**
 * These drivers leave their device in a state that only a hardware reset clears:
 * - nouveau had no shutdown handler (Linux commit 310326bb7df4).
 * - nvidia modules must be unloaded before kexec.
 * - i915 fails to initialise newer GPUs after kexec (observed on Meteor Lake).
 */
const kexecUnsafeDrivers = ['nouveau', 'nvidia', 'i915'] as const;

/** Lists the loaded drivers that are unsafe with kexec. */
export const kexecUnsafeDriversQuery: Query<readonly string[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%n', ...kexecUnsafeDrivers.map((name) => `/sys/module/${name}`)),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode > 1) throw fail();
    return nonEmptyLines(stdout).map((line) => matchOutputOrThrow(line, /^\/sys\/module\/(\w+)$/, 'a module', source)[0]);
  },
);

/** Secure Boot locks down the kernel, which then refuses to load another kernel from user space. Source: `man kernel_lockdown`. */
export const isKernelLockedDownQuery: Query<boolean> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/sys/kernel/security/lockdown'),
  false,
  (text, source) => matchOutputOrThrow(text, /^(?:\w+ )*\[(\w+)\](?: \w+)*\s*$/, 'the kernel lockdown mode', source)[0] !== 'none',
);

/** Reads whether kexec is unavailable, either because it is disabled until the next boot or because the kernel was built without it. */
export const isKexecDisabledQuery: Query<boolean> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/sys/kernel/kexec_load_disabled'),
  true,
  (text, source) => matchOutputOrThrow(text, /^([01])\s*$/, 'whether kexec is disabled', source)[0] === '1',
);

/**
 * Reads whether the running kernel was started by kexec. The upper bits of `bootloader_type` hold the boot loader ID, which is 13 for kexec
 * (see the Linux x86 boot protocol). The file was observed to contain 208 after kexec, 114 after GRUB 2.06 under EFI, and 33 after GRUB
 * 2.12, which uses the kernel's EFI stub.
 */
export const wasBootedByKexecQuery: Query<boolean> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/sys/kernel/bootloader_type'),
  (text, source) => Number(matchOutputOrThrow(text, /^(\d{1,9})\s*$/, 'the type of the boot loader', source)[0]) >> 4 === 13,
);

/**
 * Reads the command line that the boot loader would pass to this kernel.
 *
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function readKernelCommandLine(target: HostShell, kernel: string, loader: KernelFacts['loader']): Promise<string> {
  if (loader?.kind === 'managed') return runQuery(target, kernelCmdlineQuery);
  return runQuery(
    target,
    textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', '/boot/grub/grub.cfg'), (text, source) =>
      parseGrubCommandLine(text, kernel, source),
    ),
  );
}

/** Reads the first line of /etc/kernel/cmdline, which proxmox-boot-tool writes into every systemd-boot entry. */
const kernelCmdlineQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/kernel/cmdline'),
  (text, source) => {
    const line = text.split('\n', 1)[0]?.trim() ?? '';
    if (!/(^|\s)root=/.test(line)) throw createUnparsableOutputError(source, 'root=', line);
    return line;
  },
);

/**
 * Returns the kernel command line from the first GRUB menu entry for this kernel. Later entries for the same kernel are recovery entries.
 *
 * @throws UnparsableOutputError if there is no such entry, or if it contains quotes or variables that GRUB would expand.
 */
export function parseGrubCommandLine(text: string, kernel: string, source: CommandOutputOrigin): string {
  for (const line of text.split('\n')) {
    const [command = '', image = '', ...parameters] = line.trim().split(/\s+/);
    if (!/^linux(efi)?$/.test(command) || !image.endsWith(`/vmlinuz-${kernel}`)) continue;
    if (!parameters.some((parameter) => parameter.startsWith('root=')) || /["'$\\]/.test(line))
      throw createUnparsableOutputError(source, `the command line of ${kernel}`, line);
    return parameters.join(' ');
  }
  throw createUnparsableOutputError(source, `kernel ${kernel}`, '');
}

/** Reads how many seconds the kernel waits before rebooting after a panic. Zero means never, and a negative value means immediately. */
export const kernelPanicRebootDelayQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/sys/kernel/panic'),
  (text, source) => matchOutputOrThrow(text, /^(-?\d{1,9})\s*$/, 'the delay after a panic', source)[0],
);

/**
 * Builds the command that loads a kernel for kexec. It adds `panic=30`, so that the node reboots through its firmware if the kernel panics
 * or the initramfs cannot find its disk.
 *
 * The original `kernel.panic` value is passed as a systemd credential, which systemd-sysctl applies after its configuration files once the
 * system is up. The kernel parameter `sysctl.kernel.panic=` would restore the value before the initramfs runs, so a driver panic in the
 * initramfs would hang the node. This was observed in `lab/proofs/quick-boot`.
 *
 * @param panicDelay The running kernel's `kernel.panic` value.
 */
export function buildKexecLoadCommand(kernel: string, commandLine: string, panicDelay: string): ShellCommand {
  const panicOptions = /(^|\s)panic=/.test(commandLine) ? '' : ` panic=30 systemd.set_credential=sysctl.extra:kernel.panic=${panicDelay}`;
  const release = assertNotCliOption(kernel);
  return mutatingCommand(
    commandTimeoutsMs.loader,
    ...(['kexec', '--load', `/boot/vmlinuz-${release}`, `--initrd=/boot/initrd.img-${release}`] as const),
    `--command-line=${commandLine}${panicOptions}`,
  );
}

/** Reads whether a kernel is loaded for kexec. With newer systemd versions, even a plain `systemctl reboot` would boot a loaded kernel. */
export const isKexecLoadedQuery: Query<boolean> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/sys/kernel/kexec_loaded'),
  false,
  (text, source) => matchOutputOrThrow(text, /^([01])\s*$/, 'whether a kernel is loaded', source)[0] === '1',
);

/**
 * Unloads the kexec kernel, and succeeds even if none is loaded. If a kernel stayed loaded, a later `systemctl reboot` would boot it and
 * skip the firmware (systemd 257 does this, and systemd 252 does not).
 */
export const kexecUnloadCommand: ShellCommand = mutatingCommand(commandTimeoutsMs.loader, 'kexec', '--unload');
