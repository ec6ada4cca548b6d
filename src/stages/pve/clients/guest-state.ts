/** State and lock of a guest that runs, in hundredths of a second: `qm status` and `pct status` load all of Proxmox VE's API for it. */
import { guestStatusQuery, type GuestStatusOnNode } from '../../../clients/proxmox/guests/qm-pct.ts';
import type { Query } from '../../../clients/core/query.ts';
import type { GuestAccess } from '../../../ports/shell.ts';

/**
 * Prints what the tool would. Where the guest is not here, not up or silent, the tool takes its place. QEMU has one connection to its monitor at a
 * time, and Proxmox VE waits for its own. Sources: QMPClient.pm of qemu-server, `list_active_containers` in PVE::LXC.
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

/** As `guestStatusQuery`, without the uptime. */
export function guestStateQuery(guest: Pick<GuestAccess, 'kind' | 'vmid'>): Query<GuestStatusOnNode> {
  const { command, parse } = guestStatusQuery(guest);
  return { command: { ...command, argv: ['perl', '-e', guestStatePerlScript, ...command.argv] }, parse };
}
