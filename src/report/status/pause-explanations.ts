/**
 * Explains for each pause code what happened, what state the cluster is in and how to fix the problem. After any of these fixes, the user
 * continues with `proxroll resume`.
 */
import type { ProblemCodeExplanation } from '../../model/run/finding.ts';
import type { PauseCode } from '../../model/run/pause.ts';

export const pauseExplanations: Readonly<Record<PauseCode, ProblemCodeExplanation>> = {
  'check.blocked': {
    means:
      'The checks are repeated before each node, and one of them now fails. For example, a node went offline, a backup started, a disk filled up, or a node was put on hold.',
    fix: 'Fix the reported problems until `proxroll check` reports no blocker.',
    more: 'The next node has not been touched. At the end of a run, this can also mean that an already patched node has gone down. Its guests cannot move back until it is up again.',
  },
  'refresh.failed': {
    means: '`apt-get update` failed on a node. No package has changed.',
    fix: 'Run `apt-get update` there and fix what it reports. If a repository has changed its label, suite or codename, run `apt-get update --allow-releaseinfo-change`.',
  },
  'fetch.failed': {
    means: 'Packages could not be downloaded. All nodes download before the first one is touched, so no package has changed.',
    fix: 'Check that `/var/cache/apt/archives` has free space, that the mirror is reachable, and that no other program holds the apt lock.',
  },
  'plan.moved': {
    means:
      'A node would now get different packages than planned, because a repository has changed. If the run was started with `--plan`, the cause can also be a change in the cluster just before the start.',
    fix: '`proxroll plan` shows what would happen now. Set `moved_packages: go-on` to accept the change, or run `proxroll cancel` and start a new run.',
  },
  'first-node.done': {
    means:
      'The first node is patched, and `after_first_node` pauses the run so that you can check it before the others follow. Its guests are back.',
    fix: 'If all is well, resume. If not, `proxroll cancel` ends the run; the other nodes are unchanged.',
  },
  'maintenance.deadline': {
    means: 'The HA manager did not switch a node into or out of maintenance mode in time, or did not bring its services back.',
    fix: '`ha-manager status` shows the cause, such as a service in the error state, no node with enough capacity, or no master. The pause message lists the commands to run.',
    more: 'The request is still in place, so it may still complete. A guest that the HA manager was moving when its node lost power keeps the lock `migrate`, which you have to remove.',
  },
  'drain.no-target': {
    means: 'A guest must leave a node, and no other node can take it. The guest is still running.',
    fix: 'Free up capacity on another node, or allow the guest to be shut down during the update: `guests: { by_vmid: { 101: shutdown } }`.',
  },
  'drain.refused': {
    means: 'The migration of a guest failed. It is still running on its original node.',
    fix: 'Fix the quoted error, migrate the guest yourself, or set its policy to `shutdown`.',
  },
  'drain.deadline': {
    means: 'The node was not evacuated in time (`deadlines.drain`, `deadlines.guest`). A migration in progress continues.',
    fix: 'Follow the migration with `qm status VMID --verbose`. It never finishes if the guest changes its memory faster than the network can copy it; in that case shut the guest down or reduce its load. On a large cluster, raise the deadline.',
  },
  'guest.lost': {
    means: 'A guest that was running has stopped or cannot be found. No other guest is touched.',
    fix: 'Find it (`qm status VMID`, `pct status VMID`), read its task log, and start it. If it may stay down, just resume.',
    more: 'A VM can end up `paused` after a failed migration. If it does not start on a patched node, the new kernel may lack a device driver, so nodes that would get the same packages are held back.',
  },
  'guest.unresponsive': {
    means: 'A guest that the run restarted responded before the restart, but no longer does. No other node is touched.',
    fix: 'Check its console and fix the guest, then resume. If you resume without fixing it, proxroll ignores this problem for the rest of the run.',
    more: 'proxroll tests the guest agent and the configured `checks`, but only those that worked before the restart. It waits up to `deadlines.rejoin` for them.',
  },
  'protect.failed': {
    means: 'Ceph failed to set or unset `noout` for the host, or says that its OSDs cannot be stopped. The node has not rebooted.',
    fix: 'Check `ceph -s` and wait until Ceph has recovered. A pool whose `size` equals its `min_size` cannot tolerate a host going down; see `ceph osd pool ls detail`.',
  },
  'upgrade.failed': {
    means:
      '`apt-get dist-upgrade` failed on a node. Do not reboot it, and do not patch another one, until dpkg is repaired. The node stays evacuated and in maintenance mode.',
    fix: 'On that node: `dpkg --configure -a; apt-get -f install`. When `dpkg --audit` prints nothing, resume.',
    more: "The log is in `journalctl -u 'proxroll-upgrade-*'`. If `dpkg --audit` reports a package as *in a mess*, run `apt-get install --reinstall NAME`. If a power cut interrupted this run's upgrade, proxroll completes it automatically (`repair_dpkg`).",
  },
  'upgrade.deadline': {
    means: '`apt-get dist-upgrade` did not finish in time. It was not stopped, because dpkg must not be interrupted.',
    fix: "Run `journalctl -f -u 'proxroll-upgrade-*'` on the node to see whether it is waiting for a lock or for input. Resume when it has finished.",
  },
  'upgrade.incomplete': {
    means: 'The installed versions differ from the plan, or the node rebooted during the upgrade. Do not reboot it.',
    fix: 'Compare `apt-get -s dist-upgrade` and `dpkg --audit` on the node, and finish the upgrade by hand.',
  },
  'guard.failed': {
    means:
      'Before proxroll reboots its own node, it sets a timer on two other nodes that alerts you if the node does not come back. That timer could not be set or removed.',
    fix: "On the node named in the pause message, run `systemctl list-timers 'proxroll-*'`.",
  },
  'trial.failed': {
    means:
      '`new_kernel: try` is set, but the boot loader could not be configured to boot the new kernel once, or to make it the default afterwards. The node is still running.',
    fix: 'Follow the advice in the pause message, or set `new_kernel: boot`.',
  },
  'certificate.failed': {
    means: 'A certificate could not be renewed. Clients still get the old one.',
    fix: 'Follow the advice in `proxroll report`, then run `proxroll run --stage certificates`.',
  },
  'reboot.unsafe': {
    means:
      'The last check before a reboot failed: quorum would be lost, or a guest is still running on the node. The node is patched but has not rebooted.',
    fix: 'Bring the missing node back, or move the guest away.',
  },
  'reboot.refused': {
    means: 'The node ignored the reboot command. On Proxmox VE 9 a program can block a reboot, as apt does while it installs.',
    fix: 'Run `systemd-inhibit --list` on the node, then wait for the listed program or stop it.',
  },
  'reboot.deadline': {
    means: 'The node has not come back from its reboot. Do not reboot another one.',
    fix: 'Check its console. If the new kernel hangs, choose the old one in the boot menu ("Advanced options") and pin it: `proxmox-boot-tool kernel pin VERSION`. When the node is up, resume; it is not rebooted again.',
    more: 'With `new_kernel: try`, a power cycle brings the old kernel back. The remaining nodes would boot the same new kernel, so pin the old one on them too, hold the kernel package, or run `proxroll cancel`.',
  },
  'reboot.old-kernel': {
    means: 'The node booted a different kernel than expected.',
    fix: 'Look for a pin or an EFI partition that was not updated: `proxmox-boot-tool kernel list`, `proxmox-boot-tool status`. Fix it and reboot the node; or keep this kernel by pinning it: `proxmox-boot-tool kernel pin VERSION`.',
    more: 'With `new_kernel: try`, the new kernel may have failed to boot (see `journalctl -b -1`), and the old one is still the default. To keep the old kernel, run `proxroll cancel`. To use the new one, select it in the boot menu of the node and resume.',
  },
  'rejoin.deadline': {
    means: 'The node is up but has not fully recovered; the pause message lists what is missing. Do not take another node offline.',
    fix: 'On the node: `pvecm status`, `systemctl --failed`, `pvesm status`, `ceph -s`. When it is healthy, resume.',
    more: 'proxroll checks its cluster membership, services, storages, configured interfaces, corosync links, clock, ZFS pools, HA and Ceph. The time spent starting guests does not count towards the deadline, and neither do up to six hours of Ceph recovery or ZFS resilvering.',
  },
  'rejoin.kernel-error': {
    means: 'The kernel of the node logs errors that it did not log before the reboot.',
    fix: 'Run `journalctl -k -p err` on the node. If the errors are harmless, resume: they are then accepted on all nodes of this run. `kernel_errors: warn` never pauses for them.',
  },
  'return.deadline': {
    means: 'Guests have not returned to their node in time, or one that was shut down has not started.',
    fix: '`proxroll loans` lists these guests with the command that restores each one.',
  },
  'clean-up.failed': {
    means:
      'Old kernels, or packages that are no longer needed, could not be removed (`clean_up`). The machine is patched, and if it is a node, its guests are back.',
    fix: 'Run `dpkg --audit` and `apt-get autoremove` on the machine, or set `clean_up: none`.',
  },
  'balancer.failed': {
    means: "ProxLB, or the HA manager's own balancer, could not be stopped or started.",
    fix: 'Run `systemctl status proxlb` on the node named in the pause message, or check that `/etc/pve` is writable: `pvecm status`.',
  },
  'host.silent': {
    means:
      'A node has been unreachable for too long: the connection failed, the login was refused, or its host key changed. Its current state is unknown.',
    fix: 'Make sure that it is up, and run `proxroll check` to test the connection to it. After resuming, proxroll first checks what has happened on the node.',
  },
  'foreign.unparsable': {
    means: 'A command produced output that proxroll cannot parse. The pause message names the node and the command.',
    fix: 'Run that command by hand, and fix what it reports. If its output looks normal, please report it, and patch this node by hand.',
  },
  'window.closed': {
    means: 'The next node would not be done before the maintenance window closes. No node is offline.',
    fix: 'If `proxroll.timer` is enabled, the run continues automatically in the next window. Otherwise, resume it during that window.',
    more: 'The run installs the packages that are current in the next window. A run that was approved with `--plan` installs only the approved packages instead, and pauses if they have changed.',
  },
  'run.deadline': {
    means: 'The next node would not be done before the deadline of the whole run (`deadlines.run`). No node is offline.',
    fix: 'Raise `deadlines.run`, or run `proxroll cancel` and start a new run for the remaining nodes.',
  },
  'lock.lost': {
    means:
      "This run's lock in `/etc/pve/priv/lock` has expired or belongs to another run. It expires when `/etc/pve` cannot be written for two minutes, usually because quorum was lost.",
    fix: 'Check `pvecm status`, and make sure that no other run is in progress: `proxroll check`.',
  },
  'cluster.unready': {
    means: 'The run was resumed, but there is no quorum or no `/etc/pve`, as after a power cut of the whole site.',
    fix: 'Start the missing nodes, then check `pvecm status` and `systemctl status pve-cluster`. Until the cluster has quorum, even `proxroll cancel` cannot undo anything.',
  },
  asked: {
    means: 'Someone paused the run, stopped the service, or shut the machine down.',
    fix: 'Resume when you want it to continue.',
  },
};
