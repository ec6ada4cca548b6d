/**
 * Explains for each pause code what happened, what state the cluster is in and how to fix the problem. After any of these fixes, the user
 * continues with `proxroll resume`.
 */
import type { ProblemCodeExplanation } from '../../model/run/finding.ts';
import type { PauseCode } from '../../model/run/pause.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export const pauseExplanations: Readonly<Record<PauseCode, ProblemCodeExplanation>> = {
  'check.blocked': {
    means:
      'The checks are repeated before each node, and one of them now fails. For example, a node went offline, a backup started, a disk filled up, or a node was put on hold.',
    fix: rich`Fix the reported problems until \`proxroll check\` passes. A problem that is printed with an id can also be accepted: ${cmd`proxroll resume --accept ID`}.`,
    more: 'The run pauses before it changes the next node. It also pauses at its end if a patched node has gone down, because the guests of that node cannot move back until it is up again. If the node is still unchanged, its HA maintenance ends, so that HA can use it during the pause.',
  },
  'refresh.failed': {
    means: '`apt-get update` failed on a node. No package has changed.',
    fix: rich`Run ${cmd`apt-get update`} on that node and fix the errors that it reports. If a repository has changed its label, suite or codename, run ${cmd`apt-get update --allow-releaseinfo-change`}.`,
  },
  'fetch.failed': {
    means: 'Packages could not be downloaded. Packages are downloaded on all nodes before any node is upgraded, so no package has changed.',
    fix: 'Check that `/var/cache/apt/archives` has free space, that the mirror is reachable, and that no other program holds the apt lock.',
  },
  'plan.moved': {
    means:
      'The run has planned again and would now get different packages, because a repository has changed. A run with a confirmed or approved plan also pauses before it does more than that plan announced: a further reboot, Ceph restart, hook or update command, or a guest that would now be restarted or shut down. It pauses too before it upgrades without a drain, snapshot, backup or hook of that plan. Any run pauses if a hook with arguments has been removed while its `after` command is due.',
    fix: rich`The pause lists the differences and an id. To continue with exactly these, run ${cmd`proxroll resume --accept ID`}. Otherwise undo the change and resume, or run ${cmd`proxroll cancel`}. \`on_repository_change: continue\` accepts other packages in every run.`,
    more: 'No id is offered if the cluster changed before the run had begun its work, or if the upgrade would now remove further packages or install another release. Cancel the run and start a new one. A run is confirmed if you answered its prompt, used `--plan` or started it in the web UI. Such a run skips further machines that have got updates since. A guest that was renamed since the plan fails, because its VMID may have been reused.',
  },
  'first-node.done': {
    means:
      'The first node is patched, and `after_first_node` pauses the run so that you can check that node before the others are patched. Its guests have been moved back.',
    fix: rich`If the node works correctly, resume the run. Otherwise, end the run with ${cmd`proxroll cancel`}; the other nodes are unchanged.`,
  },
  'maintenance.deadline': {
    means: 'The HA manager did not switch a node into or out of maintenance mode in time, or did not bring its services back.',
    fix: '`ha-manager status` shows the cause, such as a service in the error state, no node with enough capacity, or no master. The pause message lists the commands to run.',
    more: 'The request to the HA manager is still pending and may yet complete. If a node lost power while the HA manager was migrating a guest, that guest keeps its `migrate` lock, which you have to remove.',
  },
  'drain.no-target': {
    means: 'A guest has to be migrated off a node, but no other node can host it. The guest is still running.',
    fix: 'Free up capacity on another node, or allow the guest to be shut down during the update: `guests: { policy: { 101: shutdown } }`.',
  },
  'drain.refused': {
    means: 'A guest could not be migrated. The guest is still running on its original node.',
    fix: 'Fix the error shown in the pause message, migrate the guest yourself, or set its policy to `shutdown`.',
  },
  'drain.deadline': {
    means: 'The node was not evacuated in time (`deadlines.drain`, `deadlines.guest`). Any migration that is in progress keeps running.',
    fix: rich`The pause message names the blocker of each guest if one is known: a lock, a failing migration, or an HA container that does not shut down. Otherwise follow the migration with ${cmd`qm status VMID --verbose`}. A live migration never finishes if the guest writes to its memory faster than the network can copy it; in that case shut the guest down or reduce its load. On a large cluster, raise the deadline.`,
  },
  'guest.lost': {
    means: 'A guest that was running has stopped or cannot be found. No node is patched while the run is paused.',
    fix: rich`Locate the guest (${cmd`qm status VMID`}, ${cmd`pct status VMID`}), read its task log, and start it. If the guest can stay stopped, just resume the run.`,
    more: 'A VM can end up `paused` after a failed migration. If a guest does not start on a patched node, the new kernel may lack a device driver, so proxroll does not install the same packages on further nodes.',
  },
  'guest.unresponsive': {
    means:
      'A guest no longer works as it did before the run restarted it, or a node no longer serves a storage. The pause protects the nodes that are still to be updated. After the last node, the run ends instead, and leaves a problem that ends when the guest works again.',
    fix: 'Open the console of the machine and fix the problem that the pause names, then resume the run. If you resume without fixing it, proxroll ignores this problem for the rest of the run.',
    more: 'proxroll tests the guest agent and the storages that the machine serves. In a guest that it patches, it also tests the configured `checks`, failed services, mounts and name resolution. Only what worked before counts. It compares after the restart and before each further node, and waits up to `deadlines.rejoin`.',
  },
  'protect.failed': {
    means: 'Ceph failed to set or unset `noout` for the host, or says that its OSDs cannot be stopped. The node has not rebooted.',
    fix: rich`Check ${cmd`ceph -s`} and wait until Ceph has recovered. A pool whose \`size\` equals its \`min_size\` cannot tolerate a host going down; see ${cmd`ceph osd pool ls detail`}.`,
  },
  'ceph.restart': {
    means:
      'A Ceph daemon did not come back after proxroll restarted it, or Ceph has not recovered since. No other daemon is restarted meanwhile.',
    fix: rich`Check ${cmd`ceph -s`}, and ${cmd`journalctl -u`} with the unit that the message names. When you resume, proxroll starts the daemon if it is not running.`,
    more: 'proxroll restarts no daemon with `reboot: never` or on a node that is held or excluded. It also leaves to you a monitor if there are fewer than three, the OSDs of the only OSD host, a metadata server that cannot fail over, and other services such as `radosgw`. VMs keep the old `librbd` until they migrate or restart.',
  },
  'upgrade.failed': {
    means:
      '`apt-get dist-upgrade` failed on a node. Do not reboot that node or patch any other node until dpkg is repaired. The node stays evacuated and in maintenance mode.',
    fix: rich`Fix the error that the log shows, and run ${cmd`dpkg --configure -a`}; ${cmd`apt-get -f install`} on that node. When \`dpkg --audit\` prints nothing, resume the run.`,
    more: "The log is in `journalctl -u 'proxroll-upgrade-*'` on that node, and in `/var/lib/proxroll/runs/RUN/upgrade-NODE.log` on proxroll's node. If `dpkg --audit` reports a package as *in a mess*, run `apt-get install --reinstall NAME`. If a power cut interrupted this run's upgrade, proxroll repairs dpkg itself (`repair_dpkg`), and installs the rest when you resume.",
  },
  'upgrade.deadline': {
    means:
      '`apt-get dist-upgrade` did not finish in time, or has used up its attempts. An upgrade that is still running was not stopped, because dpkg must not be interrupted.',
    fix: rich`Run ${cmd`journalctl -f -u 'proxroll-upgrade-*'`} on the node to see whether it is waiting for a lock or for input. Resume when it has finished.`,
  },
  'upgrade.incomplete': {
    means:
      'The installed versions differ from the plan, or the node rebooted during the upgrade. Do not reboot the node until the upgrade is complete.',
    fix: 'Run any commands in the pause message, which release held packages and repair dpkg, and resume the run. It installs what is missing. An `apt-get dist-upgrade` by hand would also install rejected versions and kernels that wait.',
  },
  'hook.failed': {
    means: 'One of your hooks failed, timed out, was still not ready after `retry_minutes`, or has a program that proxroll does not trust.',
    fix: '`proxroll report --verbose` shows the last lines of its output, and `proxroll config check` checks its program. Fix the cause or remove the hook from the configuration, then resume the run, which runs the hook again.',
  },
  'guard.failed': {
    means:
      'The reboot alert could not be set up or removed. Before proxroll reboots the node that it runs on, it starts a timer on two other nodes, which alerts you if the rebooted node does not come back.',
    fix: rich`On the node named in the pause message, run ${cmd`systemctl list-timers 'proxroll-*'`}.`,
  },
  'trial.failed': {
    means:
      'A new kernel was to be tried (`new_kernel`), but the boot loader could not be configured to boot it once, or to make it the default afterwards. The node is still running.',
    fix: 'Follow the advice in the pause message, or set `new_kernel: boot`.',
  },
  'rollback.failed': {
    means:
      '`proxroll rollback` could not reject the bad version, pin the previous kernel or bring the node onto it, or a later run could not lift that pin. The node is still running.',
    fix: 'Follow the advice in the pause message. If the node still runs the bad kernel at the end of its rollback, repeat `proxroll rollback`, because `proxroll resume` adds no reboot.',
    more: 'A rollback pauses after pinning the kernel if guests cannot leave the node, a pool is suspended, or Ceph or the quorum needs it. The node then boots the previous kernel even if you reboot it yourself. After `proxroll cancel`, the rejection and the pin stay, and guests may stay away; repeat the rollback to complete it.',
  },
  'certificate.failed': {
    means: 'A certificate could not be renewed. Clients still receive the old certificate.',
    fix: rich`Follow the advice in ${cmd`proxroll report`}, then run ${cmd`proxroll run --stage certificates`}.`,
  },
  'reboot.unsafe': {
    means:
      'The last check before a reboot or manual maintenance failed: quorum would be lost, or a guest is still running on the node. The node has not rebooted, and you must not power it off. The same pause keeps a node from entering or leaving HA maintenance while HA would restart a container that serves a backup or the disks of running guests, or is the last name server. It also follows a transfer or a backup job that has outlasted its wait.',
    fix: 'Bring any offline node back online, or migrate the remaining guest to another node. For a container that is in use, let the backup finish, start the other name server, or shut down the guests that use its storage. To interrupt a transfer or a backup job, use the `--accept` from the message.',
  },
  'reboot.refused': {
    means: 'The node ignored the reboot command. On Proxmox VE 9 a program can block a reboot, as apt does while it installs.',
    fix: rich`Run ${cmd`systemd-inhibit --list`} on the node, then wait for the listed program or stop it.`,
  },
  'reboot.deadline': {
    means: 'The node has not come back from its reboot. Do not reboot any other node.',
    fix: rich`Check the console of the node. If the new kernel hangs, choose the old kernel in the boot menu ("Advanced options"), and run ${cmd`proxroll rollback NODE`}. If the node was only slow or had another fault, resume the run when it is up; it will not be rebooted again. For a slow node, raise \`deadlines.reboot\`.`,
    more: 'If the kernel was being tried (`new_kernel`), a power cycle brings the old kernel back. The timer continues its own run if the node was only slow. Otherwise no other node boots the new kernel until you decide: `proxroll rollback NODE` keeps it off all nodes, and the `--accept` in the message lets them boot it.',
  },
  'reboot.old-kernel': {
    means: 'The node booted a different kernel than expected.',
    fix: rich`Check whether a kernel is pinned or an EFI partition was not updated: ${cmd`proxmox-boot-tool kernel list`}, ${cmd`proxmox-boot-tool status`}. Then either fix the cause and reboot the node, or keep the running kernel by pinning it: ${cmd`proxmox-boot-tool kernel pin VERSION && proxmox-boot-tool refresh`}.`,
    more: 'If the kernel was being tried (`new_kernel`), it may have failed to boot (see `journalctl -b -1`), and the old one is still the default. To keep the old kernel, and the new one off all nodes, run `proxroll rollback NODE`. To use the new one, select it in the boot menu of the node and resume.',
  },
  'node.drained': {
    means:
      '`proxroll drain` has emptied a node, and it is safe to work on it, reboot it or power it off. No node is patched until it is back in service.',
    fix: rich`When your work is done and the node is up, run ${cmd`proxroll undrain NODE`}.`,
    more: 'HA maintenance mode and `noout` stay set across reboots. `proxroll cancel` also ends the maintenance, but does not verify the node first. So that no guest returns early, `/etc/systemd/system/pve-ha-lrm.service.d/proxroll-maintenance.conf` keeps the HA service of the node from starting; a patch run may use that file too. It stays if you end the maintenance yourself or cancel while the node is off. In that case, remove it, reload systemd and start `pve-ha-lrm`. Guests with the `leave` policy are still running, so shut the node down cleanly. An enabled ProxLB starts at every boot, and may move guests there.',
  },
  'undrain.not-ready': {
    means:
      '`proxroll undrain` found that the node is offline, that dpkg has unfinished packages, that the node has not rebooted into its new release, or that the HA manager would move guests back to it from a newer release. The node is still drained.',
    fix: rich`Start the node, repair dpkg, reboot, or suspend HA for the guests, as the pause message says. Then repeat ${cmd`proxroll undrain NODE`}.`,
  },
  'rejoin.deadline': {
    means: 'The node is up but has not fully recovered; the pause message lists what is missing. Do not take another node offline.',
    fix: rich`Check the node with ${cmd`pvecm status`}, ${cmd`systemctl --failed`}, ${cmd`pvesm status`} and ${cmd`ceph -s`}. If no node reaches a storage, check its server and the route to it; the pause message names a stopped guest that is known to provide it. When the node is healthy, resume the run. If something is gone for good, such as an interface, a pool or a Ceph daemon, accept that with the \`proxroll resume --accept\` command in the pause message.`,
    more: 'proxroll checks cluster membership, services, storages, configured interfaces, corosync links, the clock, ZFS pools, HA and Ceph on the node, and the syntax of the web interface scripts that the upgrade has replaced. The time spent starting guests does not count towards the deadline, and neither do up to six hours of Ceph recovery or ZFS resilvering. The HA manager returns guests without checking their bridges and storages, so take the node out of their HA rules before you accept that one is gone.',
  },
  'rejoin.kernel-error': {
    means: 'The kernel log of the node shows errors that did not occur before the reboot.',
    fix: rich`Run ${cmd`journalctl -k -p warning`} on the node. If the errors are harmless, resume the run, which then ignores them on all nodes; after a new kernel, add the \`--accept\` from the message. Otherwise run ${cmd`proxroll rollback NODE`}. Set \`kernel_errors: warn\` to get a warning instead of a pause.`,
  },
  'node.kernel-error': {
    means: 'A node that this run has rebooted has logged new kernel errors since it rejoined the cluster.',
    fix: rich`Run ${cmd`journalctl -k -p warning`} on that node. If the errors are harmless, resume the run with the \`--accept\` from the message. Otherwise run ${cmd`proxroll rollback NODE`}. Set \`kernel_errors: warn\` to get a warning instead of a pause.`,
    more: 'The logs are compared before each further node is patched, again before it reboots, and when the run ends.',
  },
  'canary.failed': {
    means: 'A guest in `guests.canaries` did not start or answer after its restart on new packages.',
    fix: rich`Check its task log and console. If the update is the cause, run ${cmd`proxroll rollback NODE --package NAME`}. Otherwise repair the guest and resume, which checks it again, or continue without it with the \`--accept\` from the message.`,
    more: 'Until the canary passes or you accept its failure, no other node gets these versions together, in this run or a later one. After a rollback of one of them, the next run tries the others again.',
  },
  'canary.not-tried': {
    means:
      'A guest in `guests.canaries` could not try an update: it is stopped or on another node, it did not shut down, or its node went down or lacks a storage or memory for it.',
    fix: 'Remove the cause and resume, which tries it again. To give the other nodes the update untried, resume with the `--accept` from the message.',
    more: 'Nothing is held against the update. If the node had the update before the run, the canary must pass its guest agent and all its `checks`, because nobody knows which of them worked on the old version.',
  },
  'return.deadline': {
    means: 'Some guests were not migrated back to their node in time, or a guest that was shut down has not started again.',
    fix: '`proxroll changes` lists these guests with the command that restores each one.',
  },
  'return.failed': {
    means:
      'Two guests could not start on their node or migrate to it, so no further running guest was sent there. One guest is enough if it was the only test of the node and another node would get the same packages. Guests that had been moved away run where they were.',
    fix: rich`Fix the cause and resume: the guests are then tried again. If the update is the cause, undo it with ${cmd`proxroll rollback NODE`}. To continue although guests fail there, resume with \`--accept NODE/return\`.`,
    more: 'A lock, a lost quorum and a missing disk do not count. A container that does not start is moved back if it can be. HA guests with failback all return at once. If HA has given up on one, set it to `disabled` for the rollback and to `started` afterwards. What you roll back stays rejected, even if it was not the cause.',
  },
  'clean-up.failed': {
    means:
      'Old kernels, or packages that are no longer needed, could not be removed (`clean_up`). The machine itself is patched, and any guests that were moved off it have been moved back.',
    fix: rich`Run ${cmd`dpkg --audit`} and ${cmd`apt-get autoremove`} on the machine, or set \`clean_up: none\`.`,
  },
  'undo.failed': {
    means: 'A scheduled run had to end early, and could not undo all of its temporary changes. It patches nothing more.',
    fix: 'Its warnings in `proxroll status` name the cause. Fix that and resume, which tries again, or cancel the run and undo the changes by hand.',
  },
  'balancer.failed': {
    means: "ProxLB, or the HA manager's own balancer, could not be stopped or started.",
    fix: rich`Run ${cmd`systemctl status proxlb`} on the node named in the pause message, or check that \`/etc/pve\` is writable: ${cmd`pvecm status`}.`,
  },
  'host.silent': {
    means:
      'A node has been unreachable for too long: the connection failed, the login was refused, or its host key changed. Its current state is unknown.',
    fix: rich`Make sure that the node is up, and test the connection with ${cmd`proxroll check`}. When you resume the run, proxroll first checks what has happened on the node.`,
  },
  'foreign.unparsable': {
    means: 'A command produced output that proxroll cannot parse. The pause message names the node and the command.',
    fix: rich`Run that command yourself and fix any errors that it reports. If its output looks normal, please file a bug report with the archive from ${cmd`proxroll bundle`}, and patch this node manually.`,
  },
  'window.closed': {
    means:
      'The maintenance window has closed, or leaves too little time for the next node or reboot, or a node was off when it opened. The run has left no node offline, but one may be drained or still need its reboot.',
    fix: rich`If \`proxroll.timer\` is enabled, the run continues automatically when its next window opens, even if no schedule starts then. Otherwise, resume it during that window. To continue right away: ${cmd`proxroll resume --now`}.`,
    more: 'When the run continues in the next window, it installs the updates that are available at that time. That includes guests and other machines. A run whose plan was approved for the timer installs the approved versions instead. A run whose plan was confirmed installs only the planned packages, and pauses if they have changed.',
  },
  'run.deadline': {
    means: 'There is not enough time to patch the next node within the time limit for the whole run (`deadlines.run`). No node is offline.',
    fix: rich`Raise \`deadlines.run\`, or run ${cmd`proxroll cancel`} and start a new run for the remaining nodes.`,
  },
  'schedule.late': {
    means:
      'A schedule without `windows` begins no guest and no first node more than four hours after its time. The run finished the machines that it was changing.',
    fix: 'Wait for the next scheduled run, or start one by hand. If the runs need longer, give the schedule `windows`.',
  },
  'cluster.held': {
    means: 'A hold on the cluster began during a scheduled run. The run finished the machines that it was changing, and began no others.',
    fix: 'Wait for the first scheduled run after the hold. A run that you start or resume by hand ignores the hold.',
  },
  'lock.lost': {
    means:
      "This run's lock in `/etc/pve/priv/lock` has expired or belongs to another run. It expires when `/etc/pve` cannot be written for two minutes, usually because quorum was lost.",
    fix: rich`Check ${cmd`pvecm status`}, and make sure that no other run is in progress: ${cmd`proxroll check`}.`,
  },
  'service.killed': {
    means:
      'The service was killed four times during this run: by a signal, by the OOM killer, or by systemd because it hung. It was restarted after the first three. Upgrades and migrations that had begun went on, and nothing was undone; `proxroll changes` lists what is in place.',
    fix: rich`Find the cause in ${cmd`journalctl -u proxroll`} and ${cmd`journalctl -k -g oom`}. If the node is short of memory, move a guest away. Then resume.`,
  },
  'cluster.unready': {
    means: 'The run was resumed, but the cluster has no quorum or `/etc/pve` is not mounted, for example after a site-wide power outage.',
    fix: rich`Start the missing nodes, then check ${cmd`pvecm status`} and ${cmd`systemctl status pve-cluster`}. Until the cluster has quorum, even \`proxroll cancel\` cannot undo anything.`,
  },
  asked: {
    means: 'Someone paused the run, stopped the service, or shut the machine down.',
    fix: 'Resume the run when you are ready to continue.',
    more: 'A stopped service pauses at once, while an upgrade or migration goes on. A pause ends HA maintenance if an HA guest that was shut down has to start on that node, so other HA guests may return before it is verified. The 30 minutes for the rollback of a guest keep running during a pause.',
  },
};
