/** Recognises the commands in advice that discard data or cannot be undone. No view shows one in a block to paste with other commands. */

const destructiveCommands: readonly string[] = [
  '(?:pct|qm) (?:delsnapshot|destroy|rollback)',
  // A restore replaces an existing guest only with this option.
  '(?:pct restore|qmrestore) .* --force',
  'proxroll rollback .* --no-save',
  'pvesm (?:free|remove)',
  'pvesh delete',
  'pvecm delnode',
  'pveceph (?:purge|\\w+ destroy)',
  'ceph (?:mon remove|osd (?:destroy|purge|rm))',
  'proxmox-boot-tool format',
  'zfs (?:destroy|rollback)',
  'lvremove',
  'btrfs subvolume delete',
  // Files in /run do not outlast a reboot anyway.
  'rm(?! -f /run/[^\\s;]+(?:;|$))',
];

const destructivePattern = new RegExp(`(?:^|[\\s'"])(?:${destructiveCommands.join('|')})(?:\\s|$)`);

/** A command line counts if any part of it does, such as the command after `ssh HOST` or before `&&`. */
export function isDestructiveCommand(command: string): boolean {
  return destructivePattern.test(command);
}
