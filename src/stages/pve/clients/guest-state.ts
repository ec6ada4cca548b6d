/**
 * Reads the state and lock of a running guest in a few hundredths of a second. `qm status` and `pct status` are much slower, because they
 * load the whole Proxmox VE API.
 */
import { guestStatusQuery, type GuestStatusOnNode } from '../../../clients/proxmox/guests/qm-pct.ts';
import type { Query } from '../../../clients/core/query.ts';
import type { GuestExecRoute } from '../../../ports/shell.ts';

/**
 * A Perl script that prints the same output as `qm status` or `pct status`, but faster. The script runs the real command instead if the
 * guest is on another node, stopped or unresponsive. QEMU accepts only one monitor connection at a time, so Proxmox VE waits while the
 * script is connected. Sources: QMPClient.pm in qemu-server and `list_active_containers` in PVE::LXC.
 */
export const guestStatePerlScript = `
use strict;
use IO::Socket::UNIX;
my ($tool, undef, $vmid) = @ARGV;
eval {
  local ($SIG{ALRM}, $SIG{PIPE}) = (sub { die }, 'IGNORE');
  alarm 2;
  open my $lines, '<', $tool eq 'qm' ? "/etc/pve/qemu-server/$vmid.conf" : "/etc/pve/lxc/$vmid.conf" or die;
  my ($lock, $state) = ('');
  while (<$lines>) {
    last if /^\\[/;
    $lock = $_ if /^lock:/;
  }
  if ($tool eq 'qm') {
    my $monitor = IO::Socket::UNIX->new(Peer => "/run/qemu-server/$vmid.qmp") or die;
    print $monitor qq({"execute":"qmp_capabilities"}\\n{"execute":"query-status"}\\n);
    until ($state) {
      my $said = <$monitor> // die;
      ($state) = $said =~ /"status": *"([a-z-]+)"/ if $said =~ /^\\{"return"/;
    }
  } else {
    open my $sockets, '<', '/proc/net/unix' or die;
    $state = 'running' if grep { m!\\@/var/lib/lxc/$vmid/command$! } <$sockets>;
  }
  print "\${lock}status: $state\\n" and exit if $state;
};
alarm 0;
exec @ARGV;
`;

/** Reads a guest's status like `guestStatusQuery`, but much faster. The result does not include the guest's uptime. */
export function guestStateQuery(guest: Pick<GuestExecRoute, 'kind' | 'vmid'>): Query<GuestStatusOnNode> {
  const { command, parse } = guestStatusQuery(guest);
  return { command: { ...command, argv: ['perl', '-e', guestStatePerlScript, ...command.argv] }, parse };
}
