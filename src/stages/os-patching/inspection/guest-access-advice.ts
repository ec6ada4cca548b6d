/** Suggests how to give proxroll access to a guest or another machine in which it cannot run commands. */
import { formatUnlockCommand, type GuestFacts } from '../../../model/guests/guest.ts';
import type { ShellError, Host } from '../../../ports/shell.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

export function suggestGuestAccessFix(
  guest: Pick<GuestFacts, 'vmid' | 'node' | 'lock'> | undefined,
  { message, isSudoRefusal, kind }: Pick<ShellError, 'message'> & Partial<Pick<ShellError, 'isSudoRefusal' | 'kind'>>,
): RichText | undefined {
  if (isSudoRefusal === true) return 'on that machine, add a sudo rule that lets the SSH user run every command without a password';
  // The error for a refused host key or login has its own advice.
  if (kind === 'host-key' || kind === 'login') return undefined;
  if (guest === undefined) return 'start the machine if it is off; otherwise check its address in the configuration';
  const { vmid, node, lock } = guest;
  // Proxmox VE refuses to change the configuration of a locked guest.
  const unlock =
    lock === undefined ? '' : rich`make sure that no task is using it, then on ${node}: ${formatUnlockCommand({ kind: 'qemu', vmid })}; `;
  if (/No QEMU guest agent configured/.test(message))
    return rich`${unlock}on ${node}: ${cmd`qm set ${vmid} --agent 1`}; install qemu-guest-agent in the VM; then shut it down and start it`;
  if (/guest agent is not running/.test(message))
    return rich`in the VM: ${cmd`apt install qemu-guest-agent`}; ${cmd`systemctl start qemu-guest-agent`}`;
  // Fedora and its relatives disable guest-exec by default. Source: qga/main.c and qapi in QEMU.
  if (/guest-exec has been disabled/.test(message)) return `${useSshFix}; enabling guest-exec is not enough if SELinux is enforcing`;
  return 'make sure that commands can be run in the guest';
}

export const useSshFix = 'add an SSH login for this guest to the configuration: ssh: USER@ADDRESS';

/**
 * Detects that SELinux has denied a command run through the guest agent. The policy does not allow the agent to run dnf or rpm. Source: the
 * domain `virt_qemu_ga_t` in virt.te of fedora-selinux.
 */
export function isBlockedBySelinux({ through, ssh }: Host, why: string): boolean {
  return through?.kind === 'qemu' && ssh === undefined && /permission denied/i.test(why);
}
