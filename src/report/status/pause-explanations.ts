/**
 * Explains for each pause code what happened, what state the cluster is in and how to fix it. Every fix is followed by `proxroll
 * resume`.
 */
import type { Explanation } from '../../model/run/finding.ts';
import type { PauseCode } from '../../model/run/pause.ts';

export const pauseExplanations: Readonly<Record<PauseCode, Explanation>> = {
  'check.blocked': {
    means:
      'Everything is checked again before each node, and now something is in the way: a node went offline, a backup started, a disk filled up, or a node was put on hold.',
    fix: 'Fix what is named until `proxroll check` reports no blocker.',
    more: 'The next node has not been touched. At the end of a run the reason may be a patched node that went down afterwards: its guests can only return when it is back.',
  },
  'refresh.failed': {
    means: '`apt-get update` failed on a node. No package has changed.',
    fix: 'Run `apt-get update` there and fix what it reports. A repository that has changed its label, suite or codename: `apt-get update --allow-releaseinfo-change`.',
  },
  'fetch.failed': {
    means: 'Packages could not be downloaded. All nodes download before the first one is touched, so no package has changed.',
    fix: 'Check the space in `/var/cache/apt/archives`, the mirror, and whether another program holds the lock.',
  },
  'plan.moved': {
    means:
      'A node would now get other packages than planned, because a repository has changed. With `--plan`, the cluster may also have changed right before the start.',
    fix: '`proxroll plan` shows what would happen now. Set `moved_packages: go-on` to accept it; or `proxroll cancel`, and start a new run.',
  },
  'first-node.done': {
    means: 'The first node is patched, and you want to look at it before the others follow (`after_first_node`). Its guests are back.',
    fix: 'If all is well, resume. If not, `proxroll cancel` ends the run; the other nodes are as they were.',
  },
  'maintenance.deadline': {
    means: 'The HA manager did not put a node into maintenance or out of it in time, or did not bring its services back.',
    fix: '`ha-manager status` shows what it waits for: a service in error, no node with room, no master. The pause names the commands.',
    more: 'The request is still in place, so it may yet happen. A guest that the HA manager was moving when its node lost power keeps the lock `migrate`, which you have to remove.',
  },
  'drain.no-target': {
    means: 'A guest must leave a node, and no other node can take it. It still runs.',
    fix: 'Make room, or let it be shut down meanwhile: `guests: { by_vmid: { 101: shutdown } }`.',
  },
  'drain.refused': {
    means: 'The migration of a guest failed. It still runs where it was.',
    fix: 'Remove the reason that is quoted, move the guest yourself, or let it be shut down meanwhile (`shutdown`).',
  },
  'drain.deadline': {
    means: 'The node was not empty in time (`deadlines.drain`, `deadlines.guest`). A migration in progress continues.',
    fix: 'Watch it: `qm status VMID --verbose`. A guest that writes memory faster than the network carries it never arrives: shut it down or give it less to do. On a large site raise the deadline.',
  },
  'guest.lost': {
    means: 'A guest that ran before does not run now, or cannot be found. No other guest is touched.',
    fix: 'Find it (`qm status VMID`, `pct status VMID`), read its task log, and start it. If it may stay down, just resume.',
    more: 'A VM may have arrived `paused` after a migration with problems. If it does not start on a patched node, the new kernel may lack the driver of a device: nodes that would get the same packages wait.',
  },
  'guest.unresponsive': {
    means: 'A guest that the run restarted does not answer as it did before. No other node is touched.',
    fix: 'Check its console and bring it back, then resume. If it may stay as it is, just resume: that accepts it for the rest of the run.',
    more: 'Its guest agent and its `checks` count if they answered before the restart. The run waits for them as long as `deadlines.rejoin` says.',
  },
  'protect.failed': {
    means: 'Ceph did not accept or release `noout` for the host, or says that its OSDs cannot be stopped. The node has not rebooted.',
    fix: '`ceph -s`, and let it heal. A pool whose `size` equals its `min_size` cannot spare a host: `ceph osd pool ls detail`.',
  },
  'upgrade.failed': {
    means:
      '`apt-get dist-upgrade` failed on a node. Do not reboot it, and do not patch another one, before dpkg is in order. It stays empty and in maintenance.',
    fix: 'On that node: `dpkg --configure -a; apt-get -f install`. When `dpkg --audit` prints nothing, resume.',
    more: "The log: `journalctl -u 'proxroll-upgrade-*'`. A package that `dpkg --audit` calls *in a mess* needs `apt-get install --reinstall NAME`. An upgrade of this run that a power cut interrupted is finished without asking (`repair_dpkg`).",
  },
  'upgrade.deadline': {
    means: '`apt-get dist-upgrade` has not ended in time. It was not stopped, because dpkg must not be interrupted.',
    fix: "`journalctl -f -u 'proxroll-upgrade-*'` on the node. If it waits for a lock or an answer, help it. When it has ended, resume.",
  },
  'upgrade.incomplete': {
    means: 'After the upgrade other versions are installed than planned, or the node rebooted in the middle of it. Do not reboot it.',
    fix: 'Compare `apt-get -s dist-upgrade` and `dpkg --audit` on the node, and finish the upgrade by hand.',
  },
  'guard.failed': {
    means:
      'Before the node that proxroll runs on reboots, two others get a timer that alerts you if it does not come back. It could not be set or removed.',
    fix: "Look at the node that is named: `systemctl list-timers 'proxroll-*'`.",
  },
  'trial.failed': {
    means:
      'With `new_kernel: try`: the boot loader did not accept the new kernel for one boot, or as the default afterwards. The node runs.',
    fix: 'Do what the pause says, or set `new_kernel: boot`.',
  },
  'certificate.failed': {
    means: 'A certificate could not be renewed. Clients still get the old one.',
    fix: 'Do what `proxroll report` says, then: `proxroll run --stage certificates`.',
  },
  'reboot.unsafe': {
    means: 'The last check before a reboot failed: quorum would be lost, or a guest runs on the node. It is patched and has not rebooted.',
    fix: 'Bring the missing node back, or move the guest away.',
  },
  'reboot.refused': {
    means: 'The node was told to reboot and did not. On Proxmox VE 9 a program can block it, as apt does while it installs.',
    fix: '`systemd-inhibit --list` on the node. Wait for that program, or end it.',
  },
  'reboot.deadline': {
    means: 'The node has not come back from its reboot. Do not reboot another one.',
    fix: 'Look at its console. If the new kernel hangs, choose the old one in the boot menu ("Advanced options") and pin it: `proxmox-boot-tool kernel pin VERSION`. When the node is up, resume; it is not rebooted again.',
    more: 'With `new_kernel: try` a power cycle brings the old kernel back. The nodes that follow would boot the same new kernel: pin theirs as well, hold the package, or `proxroll cancel`.',
  },
  'reboot.old-kernel': {
    means: 'The node came back with another kernel than expected.',
    fix: 'Look for a pin or an EFI partition that was not updated: `proxmox-boot-tool kernel list`, `proxmox-boot-tool status`. Fix it and reboot the node; or keep this kernel by pinning it: `proxmox-boot-tool kernel pin VERSION`.',
    more: 'With `new_kernel: try` the new kernel may not have booted, and the old one stays the default: `journalctl -b -1`. To keep that, `proxroll cancel`; to use the new one, boot it from the menu of the node and resume.',
  },
  'rejoin.deadline': {
    means: 'The node is up, but not as it was: the pause lists what is missing. Do not take another node offline.',
    fix: 'On the node: `pvecm status`, `systemctl --failed`, `pvesm status`, `ceph -s`. When it is healthy, resume.',
    more: 'Checked are its membership, services, storages, configured interfaces, corosync links, clock, ZFS pools, HA and Ceph. Up to six hours of Ceph or ZFS copying data do not count, nor does the start of guests.',
  },
  'rejoin.kernel-error': {
    means: 'The kernel of the node logs errors that it did not log before the reboot.',
    fix: '`journalctl -k -p err` on the node. If they are harmless, resume: they are then accepted on all nodes of this run. `kernel_errors: warn` never pauses for them.',
  },
  'return.deadline': {
    means: 'Guests have not returned to their node in time, or one that was shut down has not started.',
    fix: '`proxroll loans` names them with the command for each.',
  },
  'clean-up.failed': {
    means:
      'Old kernels, or packages that are no longer needed, could not be removed (`clean_up`). The machine is patched, and a node has its guests back.',
    fix: '`dpkg --audit` and `apt-get autoremove` on it; or set `clean_up: none`.',
  },
  'balancer.failed': {
    means: "ProxLB, or the HA manager's own balancer, could not be stopped or started.",
    fix: '`systemctl status proxlb` on the node that is named, or check that `/etc/pve` can be written: `pvecm status`.',
  },
  'host.silent': {
    means:
      'A node gave no usable answer for too long: no connection, login refused, or another host key. What it did meanwhile is unknown.',
    fix: 'Check that it is up and that this node reaches it: `proxroll check`. After resuming, proxroll first asks what has happened.',
  },
  'foreign.unparsable': {
    means: 'A command answered something that proxroll does not understand. The pause names node and command.',
    fix: 'Run that command by hand, and fix what it reports. If its answer looks healthy, please report it, and patch this node by hand.',
  },
  'window.closed': {
    means: 'The next node would not be done before the maintenance window closes. No node is offline.',
    fix: 'Nothing where `proxroll.timer` starts the service in the next window. Else resume then.',
    more: 'In the next window the packages of that time are installed. A run that was approved with `--plan` keeps to its plan, and pauses if packages have changed.',
  },
  'run.deadline': {
    means: 'The next node would end after the deadline of the whole run (`deadlines.run`). No node is offline.',
    fix: 'Raise `deadlines.run`; or `proxroll cancel`, and start a new run for the rest.',
  },
  'lock.lost': {
    means:
      "This run's lock in `/etc/pve/priv/lock` has expired or belongs to another run. It expires when `/etc/pve` cannot be written for two minutes, mostly without quorum.",
    fix: '`pvecm status`, and make sure that no other run is in progress: `proxroll check`.',
  },
  'cluster.unready': {
    means: 'The run was resumed, but there is no quorum or no `/etc/pve`, as after a power cut of the whole site.',
    fix: 'Start the missing nodes: `pvecm status`, `systemctl status pve-cluster`. Until then `proxroll cancel` cannot undo anything either.',
  },
  asked: {
    means: 'Somebody paused the run, stopped the service, or shut the machine down.',
    fix: 'Resume when you want it to continue.',
  },
};
