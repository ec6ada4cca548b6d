/**
 * Finds problems in apt's output, such as a failed boot loader update, that `dpkg --audit` does not show and that would otherwise go
 * unnoticed.
 */
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

export interface AptWarning {
  readonly what: string;
  readonly fix: RichText;
}

/** Lines are truncated before they are matched, because package scripts may print anything. */
const maxLineLength = 300;

/**
 * The first line that matches a pattern is reported. Routine messages are left out on purpose: "skipping ESP sync", the note about
 * os-prober, "Possible missing firmware" for hardware that the machine does not have, and cryptsetup's error about a root on ZFS.
 */
const bootProblems: readonly (readonly [pattern: RegExp, problem: string, fix: RichText])[] = [
  [
    /Removable bootloader found at /,
    'the boot loader may be out of date',
    rich`${cmd`echo 'grub-efi-amd64 grub2/force_efi_extra_removable boolean true' | debconf-set-selections -v -u`}; ${cmd`apt install --reinstall grub-efi-amd64`}`,
  ],
  [/grub-efi-amd64 meta-package not installed/, 'the boot loader may be out of date', cmd`apt install grub-efi-amd64`],
  [
    /^(grub-install|grub-probe|\/usr\/sbin\/grub-probe): (error|warning)|^Failed: grub-install|^WARNING: Bootloader is not properly installed/,
    'GRUB reported a problem',
    rich`fix the cause, then reinstall the GRUB package and run ${cmd`update-grub`}`,
  ],
  [
    /^WARN: .*(\/dev\/disk\/by-uuid\/|\bESP\b)|^mount of .* failed - skipping|^E: .*\bbootctl\b/,
    'an EFI partition was not updated',
    rich`check ${cmd`proxmox-boot-tool status`}, then run ${cmd`proxmox-boot-tool refresh`}`,
  ],
  [
    /^(update-initramfs: failed|mkinitramfs failure|dracut(\[\w\]|-install): (ERROR|FAILED)|E: \/(usr\/share|etc)\/initramfs-tools\/|W: missing \/lib\/modules\/|depmod: (ERROR|FATAL))/,
    'the initramfs may be incomplete',
    rich`run ${cmd`update-initramfs -u -k all`} and fix any errors that it reports`,
  ],
  [
    /was skipped since the( kernel headers|$)|^Error! (Bad return status for module build|Your kernel headers for kernel)/,
    'DKMS did not build the kernel modules',
    rich`install the headers for the new kernel, then check ${cmd`dkms status`}`,
  ],
];

/** Returns the warnings of package scripts about the next boot, at most one of each kind. */
export function findBootWarnings(log: string): readonly AptWarning[] {
  const lines = splitIntoTruncatedLines(log);
  return bootProblems.flatMap(([pattern, problem, fix]) => {
    const line = lines.find((candidate) => pattern.test(candidate));
    return line === undefined ? [] : [{ what: `${problem}: ${toSingleLine(line, maxLineLength)}`, fix }];
  });
}

/** Returns the setting and the command of a failed apt hook, such as `DPkg::Post-Invoke 'false'`. */
export function findFailedAptHook(log: string): string | undefined {
  const [hook] = splitIntoTruncatedLines(log).flatMap((line) => /^(?:E|Error): Problem executing scripts (.+)/.exec(line)?.[1] ?? []);
  return hook === undefined ? undefined : toSingleLine(hook, maxLineLength);
}

function splitIntoTruncatedLines(log: string): readonly string[] {
  return log.split('\n').map((line) => line.slice(0, maxLineLength).trim());
}
