/** Explains what each check means and how to fix its findings. */
import type { ProblemCodeExplanation } from '../../../model/run/finding.ts';
import type { CheckName } from './preflight.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/**
 * Maps each check name to its explanation. `approval` is included although it is not a preflight check: the plan's approval is verified
 * before the checks, and only for runs that the timer starts. So are `rollback`, the refusal of that command, `schedule`,
 * `skipped-work`, `exposure` and `hook-program`.
 */
export const pveCheckExplanations: Readonly<
  Record<CheckName | 'approval' | 'schedule' | 'rollback' | 'skipped-work' | 'exposure' | 'hook-program', ProblemCodeExplanation>
> = {
  approval: {
    means:
      'The timer runs only approved plans (`timer: approved-plans`). No plan is approved, or the run would now do more than the approved one, such as a further reboot of a node or a changed hook. Newer versions, further work on guests and other machines, and a reboot that would interrupt a further guest are skipped instead, as long as approved work remains.',
    fix: rich`Review the plan with ${cmd`proxroll plan`}, then run ${cmd`proxroll approve`}. To start it right away, use ${cmd`proxroll run`}. For a named schedule, add \`--schedule NAME\` to each command.`,
  },
  rollback: {
    means:
      '`proxroll rollback` cannot undo the update. The previous version may be unknown or no longer available, someone may have pinned another kernel, or other packages may need the present version. A guest may have no snapshot left, or its storage may be unable to return to it.',
    fix: 'Follow the advice in the message. `proxroll reject` keeps the bad version off the other machines in any case.',
    more: 'Ceph, ZFS, corosync, pve-cluster, libc6 and systemd are never downgraded. Packages from the same run go back too if they need the package or share its source. A hold on the node is respected, but `patch: false` and `reboot: never` are not. If a later kernel is installed and may be the fix, name the bad one with `--package`. To return to a rejected kernel, lift its rejection and run `proxmox-boot-tool kernel unpin && proxmox-boot-tool refresh` on the node.',
  },
  'config-names': {
    means:
      '`nodes`, `guests`, a hook or `--node` names a node or guest that does not exist. If the name is mistyped, the setting does not apply to the intended machine. That blocks the runs which the setting could affect. The entry of a guest that proxroll has seen only warns once that guest is deleted or renamed, and still applies to a renamed one. The entry of a removed node is a warning, unless its name resembles a typo. A tag, pool or type that no guest has is a warning too. So are the settings of a missing guest under `guests.patch`, if no guest of the run lacks them. Two tags of a guest may also select entries under `guests.patch` that disagree.',
    fix: 'Correct the name, or remove it if the machine no longer exists. If tags disagree, add an entry for the guest itself.',
    more: 'An unknown name under `guests.policy` blocks runs that patch nodes or `machines`, an exclusion those that patch guests, and a hook all runs. A `backup` storage that no node has is a warning, and its guests are skipped if they need a backup.',
  },
  lock: {
    means: 'Another run is in progress in this cluster.',
    fix: rich`Run ${cmd`proxroll status`} on the node named in the finding. Wait for that run to finish, or cancel it with ${cmd`proxroll cancel`}.`,
    more: 'A run keeps renewing its cluster lock. If it stops doing so, the lock expires after two minutes. The lock of a drained node never expires. If the journal of that drain is lost, `proxroll undrain NODE` or `proxroll cancel` releases it. That undoes nothing: both print the commands for what they find, but cannot find moved guests, paused balancers or pending hooks.',
  },
  schedule: {
    means:
      'A scheduled start began no run: it could not wait any longer for another run, the node was off, the service failed or was never started, or no schedule was due when the timer fired.',
    fix: rich`Wait for the next attempt, which \`proxroll status\` shows, or use ${cmd`proxroll run --schedule NAME`}. If no schedule was due, \`proxroll config check\` compares the timer with the configuration.`,
  },
  'hook-program': {
    means:
      "A hook's program is missing on the node that runs proxroll, is not executable, or can be changed by users other than root. The hook would fail.",
    fix: 'Follow the advice in the message. A hook runs on that node, also if it is for a guest. To run a command inside a guest, use its `update` setting.',
  },
  exposure: {
    means: 'A machine lacks a security fix that no scheduled run has put to use, or cannot be checked for fixes.',
    fix: rich`Follow the advice in the message. To see what each machine lacks: ${cmd`proxroll updates`}`,
    more: 'If you want it that way, `proxroll dismiss NAME` stops the reminders until their cause changes.',
  },
  'skipped-work': {
    means: 'The timer skips the work that is blocked, and does the rest. A run that you start is refused instead.',
    fix: 'Remove the blocker that the finding names. The timer then catches up by itself.',
    more: 'A node that cannot be emptied is upgraded without a reboot, unless one of its packages needs a drain. A node with a problem of its disks, repositories or boot set-up is left alone. A problem of the cluster, of Ceph or of a failed node skips all nodes, and guests are patched if a run without nodes could start.',
  },
  window: {
    means:
      'No maintenance window (`windows`) is open, or the node would not finish before the window closes. A named schedule is also refused if its longest window is too short for its first machine.',
    fix: 'Wait for the next window, or change `windows`. For an urgent update, `proxroll run --now` ignores the windows for one run.',
  },
  quorum: {
    means: 'The cluster has no quorum, or would lose it while a node reboots.',
    fix: rich`Bring the missing nodes back (\`pvecm status\` lists the members). Repair a disconnected quorum device; with three or more nodes, you can also remove it with ${cmd`pvecm qdevice remove`}. In a two-node cluster, add a quorum device or accept the risk with \`accept_quorum_loss: true\`. If one node has more votes than the others, set its \`quorum_votes\` to 1 in \`/etc/pve/corosync.conf\`, or reboot it yourself with \`nodes.NODE.reboot: never\`.`,
    more: 'In a two-node cluster without a quorum device or `two_node`, `/etc/pve` is read-only and no guest can start while one node reboots. With HA this is always refused, because the HA manager would fence the other node. A quorum device does not help while one of two nodes has a second vote. A guest that is the gateway to the quorum device or to another node must migrate off its node. A cluster of three or four nodes cannot lose a second node during a reboot; that finding is informational. A node that has a `corosync.conf` but sees no cluster is treated as isolated, not standalone: check `journalctl -b -u corosync -u pve-cluster`. With a quorum device or routed nodes, the votes are counted again after the drain, in case a stopped guest was a hidden router. A router with the `leave` policy stops too late for that count.',
  },
  online: {
    means:
      'A node is offline, is shutting down, or has a shutdown scheduled. No other node is patched until it is back, unless it is offline and has `patch: false` under `nodes`. A run without nodes goes ahead while one is off.',
    fix: rich`Start the node, or cancel its scheduled shutdown with ${cmd`shutdown -c`}. If it is meant to be off, set \`nodes.NODE.patch: false\`. If it is permanently gone, remove it with ${cmd`pvecm delnode NODE`}.`,
    more: 'The other nodes must keep quorum during each reboot without the vote of the offline node. An excluded node still blocks the run if it responds over SSH, if the run has moved guests to it, or if the expected votes were lowered with `pvecm expected`.',
  },
  'corosync-config': {
    means:
      "A node's `/etc/corosync/corosync.conf` has a different `config_version` than the cluster's `/etc/pve/corosync.conf`. The node keeps running, but the others will reject it after its next boot.",
    fix: rich`Compare the two files on that node, copy the correct one to both places, and run ${cmd`corosync-cfgtool -R`}.`,
  },
  ssh: {
    means: 'A node that is due to be patched cannot be reached over SSH.',
    fix: rich`If the connection fails, check sshd, and set \`ssh_port\` or \`nodes.NODE.ssh_port\` if it does not listen on port 22. If the host key is unknown, make sure that it is the right machine, then run ${cmd`pvecm updatecerts`} on it. If the login is refused, let \`ssh_user\` log in with the key of root, or with one of \`ssh_keys\`. If the sudo rule is missing, install the file that \`proxroll config sudoers\` prints. If the node stops responding, check its console.`,
    more: 'Unknown host keys are never accepted automatically. An unreachable node that is excluded is only a warning, but it receives no guests.',
  },
  hold: {
    means:
      'A file listed in `hold_paths` exists on the node, so the node is not patched or rebooted and receives no guests. The file `/etc/proxroll/maintenance` on the node that runs proxroll puts the whole cluster on hold, so scheduled runs do not start. A node that gets its own `reboot: never` while a run is about to reboot it blocks that run.',
    fix: rich`Run ${cmd`proxroll unhold NODE`} or ${cmd`proxroll unhold --cluster`}, or remove the file. For \`reboot: never\`, remove the setting or run ${cmd`proxroll cancel`}.`,
  },
  versions: {
    means: 'The nodes run different major releases of Proxmox VE, or a release older than 8.',
    fix: 'Finish the upgrade to the new release first. `proxroll check --release 9` lists the remaining steps.',
    more: 'Different versions within the same major release are reported, but do not block the run, and neither does a release that is newer than any that proxroll knows. `proxroll drain` also works while major releases differ, and never migrates a guest to an older one. The HA manager ignores versions, so proxroll moves an HA guest to a suitable node first, which a rule that prefers its own node prevents. `drain` and `rollback` upgrade no other node, so upgrade one yourself if none can take a guest.',
  },
  clocks: {
    means: 'The clocks of two nodes differ by more than `limits.clock_offset_ms`. The HA manager and Ceph need synchronised clocks.',
    fix: rich`Check the time offset with ${cmd`chronyc tracking`}, and correct the clock with ${cmd`chronyc makestep`}.`,
    more: 'If time synchronisation cannot be confirmed on a node, that causes a warning but does not block the run.',
  },
  ha: {
    means:
      'The HA manager is busy or unhealthy: a service is moving, in error, fenced or in recovery, a node is in maintenance mode, or the master or a local resource manager (LRM) has not reported for 30 seconds.',
    fix: rich`Most of these states are temporary: wait and watch ${cmd`ha-manager status`}. For a service in \`error\`, run ${cmd`ha-manager set SID --state disabled`} (which stops it), fix the cause, and then set \`--state started\`. To end leftover maintenance mode, run ${cmd`ha-manager crm-command node-maintenance disable NODE`}.`,
    more: "A guest that is in `error` before a run is skipped, and blocks only its own node. While the HA state cannot be read, only guests without HA are patched. The check also blocks a reboot if someone has ended the run's own maintenance; `proxroll resume` then drains the node again. It blocks HA migrations if `crs` or a guest's HA settings have an option that proxroll does not know: update proxroll, remove the option, or accept the finding for one run.",
  },
  ceph: {
    means:
      'Ceph cannot safely run without one of the nodes, either for now or permanently: an OSD is down, a flag or health code makes a restart unsafe, a pool has no spare copy, or the node runs a monitor, manager or metadata server that nothing can replace.',
    fix: 'Fix what `ceph health detail` reports. If you know that a warning or error is harmless, add its code to `harmless_ceph_checks`. To install updates without any reboot or daemon restart, set `reboot: never`.',
    more: 'A Ceph problem blocks the run only if it makes a planned step unsafe; otherwise it is a warning. The run waits for rebalancing and recovery for up to `deadlines.drain`. Codes that do not affect a reboot are ignored, such as `RECENT_CRASH` or `PG_NOT_SCRUBBED`. The `AUTH_INSECURE_*` codes about old key types cause a warning; proxroll never rotates keys. Maintenance flags such as `noout` stay set and cause a warning, whereas `nodown` and `noup` block even if their health warning is muted. An OSD that is down and out is no blocker once all data is clean. A health error, unavailable data or the `pause` flag also stops migrations, and without a majority of monitors nothing is patched. A metadata server without a standby blocks its reboot only if a running guest uses a CephFS storage. An external cluster that cannot be queried is not checked if no node has `ceph-base`.',
  },
  storages: {
    means: 'A storage is unavailable on a node where it is enabled.',
    fix: rich`Run ${cmd`pvesm status`} on that node. If the node is not meant to have the storage, list the nodes that are: ${cmd`pvesm set local-lvm --nodes pve1,pve2`}.`,
    more: 'This blocks the run only if the storage is for guest disks, the node is due to be patched, and a guest that runs there or returns there needs the storage. Otherwise it is a warning, unless `pvestatd` is not running. No guest is sent to a node that lacks its storage. Unless a running guest on the node has a volume on the storage, you can accept the outage for one run with `--accept`. A storage that a node loses after its update still pauses the run, even if no guest uses it. A run in progress waits ten minutes for the storage. If no node can reach a shared storage while the run has guests stopped (a NAS in a VM, for example), that is only a warning.',
  },
  'storage-servers': {
    means:
      'Running guests have disks on a storage that is served by this node, or by a guest that restarts while this node is patched. They would hang while that server is down. `check` also warns of a guest that a boot starts before its file server, and names the start order to set.',
    fix: 'Give those guests the `shutdown` policy, so that they stop before the server and start after it. You can also stop them yourself, move their disks, or accept the hang with the `leave` policy.',
    more: "A share from fstab or an automount counts if a guest uses a path on it. A guest that serves storage, or is the gateway to its server, needs the `shutdown` policy too, unless it is live-migrated. HA guests on other nodes are not shut down for it. A server is identified by its name, by the nodes' addresses, and by its MAC address in their neighbour tables. A server behind a router or with a passed-through network card is identified only by its name. So is a server that is down during `check`; a run looks for it again before it drains a node or restarts a machine. If a shared storage has a type that proxroll does not know, no node of a cluster reboots until you name its server under `storage_servers`. A shutdown request cannot be withdrawn, so if a server ignores it, its clients stay stopped even after `proxroll cancel`, and are stopped again if a boot starts them during the run. Shut the server down or restart it, then resume.",
  },
  tasks: {
    means: 'A backup, migration or other task is running on the node.',
    fix: 'Wait for the task to finish, or stop it. A run in progress waits automatically, for at most `deadlines.drain`.',
    more: 'Console sessions are ignored. Tasks on nodes that are not being patched only cause a warning.',
  },
  alerts: {
    means:
      'An alert in `alertmanager.wait_for` is firing, or Alertmanager cannot confirm that none is. Without `wait_for`, an unreachable Alertmanager is only a warning.',
    fix: 'Fix the cause of the alert, silence it in Alertmanager, or remove it from `alertmanager.wait_for`. If Alertmanager is unreachable, start it or correct `alertmanager`.',
    more: 'Alertmanager forgets all alerts when it restarts, so proxroll trusts its list of alerts only after it has been running for three minutes.',
  },
  proxlb: {
    means: "ProxLB or the HA manager's automatic rebalancing would move guests during the run.",
    fix: 'Set `deactivate_proxlb: true` or `deactivate_rebalance: true` to have proxroll disable the load balancer during the run and enable it again afterwards.',
  },
  proxpatch: {
    means:
      'ProxPatch is running on a node, or would start at its next boot. Two patching tools could reboot two nodes at once. As a note, the finding lists ProxPatch settings that proxroll does not use yet.',
    fix: rich`Check with ${cmd`journalctl -u proxpatch`} that it is not patching, then run ${cmd`systemctl disable --now proxpatch.service`} on that node.`,
    more: 'Excluded nodes are checked too. If one of them is online but unreachable over SSH, the run is blocked only if another node has ProxPatch or its configuration.',
  },
  leftovers: {
    means: 'A job from an earlier run, such as an upgrade, may still be running.',
    fix: 'Check the named unit with `systemctl status` and wait for it to finish. Then clear it with `systemctl stop` and `systemctl reset-failed`.',
  },
  services: {
    means: 'A service that the node needs is not running.',
    fix: rich`Run ${cmd`systemctl status NAME`} on that node to see why the service is down, then start it.`,
    more: 'The run is blocked if `pve-cluster` or `corosync` is down, or if HA is in use and `pve-ha-lrm` or `pve-ha-crm` is down. Other stopped services cause a warning.',
  },
  'failed-units': {
    means: 'Some systemd units had already failed before the run. The health check after a reboot only considers new failures.',
    fix: '',
  },
  'backup-server': {
    means: 'A backup server that would go down with the node is busy with a backup, restore, verification, garbage collection or sync.',
    fix: 'Wait for the task to finish, or stop it (`proxmox-backup-manager task list` shows it). A run in progress waits automatically.',
    more: 'The check covers Proxmox Backup Server on the node itself and in guests listed under `machines` with `kind: pbs`, unless the guest is live-migrated. A backup server that does not respond also blocks the run.',
  },
  'boot-facts': {
    means:
      'proxroll could not read which kernel the node runs or would boot. It needs this to decide whether the node must reboot and to verify the reboot.',
    fix: 'Run the command shown in the finding on that node to see why it fails.',
  },
  'boot-loader': {
    means: 'The next kernel is missing from one of the EFI partitions that proxmox-boot-tool manages. The node may boot from any of them.',
    fix: rich`Run ${cmd`proxmox-boot-tool refresh`} on that node. \`proxmox-boot-tool status\` shows the kernels on each partition.`,
    more: 'If proxmox-boot-tool still lists a partition of a disk that was replaced, that is reported but does not block the run.',
  },
  'next-boot': {
    means:
      'The node might not come back from a reboot: its hostname does not resolve to one of its addresses, a file system in `/etc/fstab` is missing, or a DKMS module that it uses is not built for its next kernel.',
    fix: rich`Correct \`/etc/hosts\` (test with ${cmd`getent ahosts NAME`}) or the line in \`/etc/fstab\`; add \`nofail\` if the node can boot without that disk. For a DKMS module, install the headers named in the finding, pin the running kernel, or remove the module with \`dkms remove\`. If the node can do without the module for now, accept the finding with \`--accept\`.`,
    more: 'Missing kernel headers cause a warning until the kernel is installed; after that, the missing module blocks the reboot. A module that is not loaded only ever causes a warning. If dkms is installed and `dkms status` cannot be read, the node does not reboot.',
  },
  'restart-risk': {
    means:
      'A restart would not bring everything back, so it waits. A driver is missing for the next kernel, a disk in `/etc/fstab` is gone, storage is being rebuilt, an ISO image is on a storage that is offline, or somebody would have to unlock encrypted ZFS, a LUKS volume, Vault or OpenBao. It also waits for a container with `--rm`, a transient unit or a server from a login, which could not be started again, and for an installed update that has broken another machine. A node also waits if its boot would start a stopped guest that a backup has left locked.',
    fix: 'Install the headers, add `nofail` to the line of the disk, wait for the rebuild, eject the image, or remove the stale backup lock. For encryption, give the machine `unlock: manual` if you will unlock it, or `unlock: automatic` if it does that itself. Turn what you started by hand into a service, or stop it. `--accept` reboots a node despite that, or despite a suspect update.',
    more: "Guests and other machines still get their updates, except Docker's own while a container has `--rm`. The timer patches a node without its drain and reboot, also if the finding is about a guest that the drain would restart. A node's own drivers, disks and pools are reported as `next-boot` and `zfs`.",
  },
  'reboot-due': {
    means:
      'The node needs a reboot because a newer kernel is installed, `/run/reboot-required` exists, or an updated package requires one (libc6, systemd, dbus, microcode, firmware, ZFS, a loaded driver).',
    fix: '',
  },
  'new-kernel': {
    means: 'The node will boot a new kernel, and the finding says what happens if that boot fails. Most nodes have no automatic fallback.',
    fix: 'Keep console access ready (IPMI or a monitor). The old kernel is in the boot menu; GRUB lists it under "Advanced options".',
    more: 'While a kernel is being tried (`new_kernel`), a power cycle boots the old one again. This works with systemd-boot managed by proxmox-boot-tool, and with GRUB if `/boot` is ext4 or FAT on a plain partition. It does not work with GRUB on LVM, RAID, ZFS or btrfs. `proxmox-boot-tool kernel pin VERSION --next-boot` is not a fallback, because that pin is removed only after a successful boot. GRUB on the EFI partitions of proxmox-boot-tool has no fallback either.',
  },
  'kernel-series': {
    means:
      'Proxmox has made a new kernel series the default. Such a change can rename network interfaces and break drivers, DKMS modules and passthrough. The timer stays on the old series for `new_kernel_series_days`, and still installs its updates. Where the boot loader allows, the new series is then booted once only, so a power cycle brings the old one back.',
    fix: rich`Read the known issues of the new series, keep console access ready, and start ${cmd`proxroll run`} yourself. To wait longer, raise \`new_kernel_series_days\`.`,
    more: 'An approved plan runs as it was shown: the plan of `proxroll plan` changes the series, while those of `proxroll approve` and of the advance notice wait. A resumed run keeps the decision of its plan. Backup servers wait too. A machine on which you have installed that series or a later one does not wait.',
  },
  'lead-node': {
    means:
      'Nodes wait with a new kernel until `lead_node` has run that version for `lead_days` without a crash and without getting worse. It is a warning if the lead node has crashed or got worse, or if it is off, excluded, held or pinned. All other updates are installed.',
    fix: rich`Repair what the finding names, or look at ${cmd`journalctl --dmesg --priority=warning`} on the lead node. If the kernel is bad, use \`proxroll rollback\`. If it is fine, \`proxroll run --now\` installs the newest kernel on all nodes, once you accept any \`failed-kernel\` finding.`,
    more: 'The uptimes before and after an orderly reboot add up. A crash or a power cut restarts the count, and so does a reboot that is missing from the system journal of the lead node. After it got worse, the count restarts when it is next seen healthy. While the others wait for its kernel, the lead node takes no newer one, unless its count has restarted or it has got worse. Kernel faults count even with `kernel_errors: warn`, except those that the run warned about after the reboot.',
  },
  'kernel-pin': {
    means: 'The node is pinned to a kernel that is older than its newest one, so kernel updates have no effect. The node is still patched.',
    fix: rich`When the newer kernel is safe, run ${cmd`proxmox-boot-tool kernel unpin && proxmox-boot-tool refresh`} on the node, or reset \`GRUB_DEFAULT\` in \`/etc/default/grub\` and run ${cmd`update-grub`}. The next run reboots the node.`,
    more: 'A pin that `proxroll rollback` has set ends with the run that installs a later kernel. The age of a pin is that of `/etc/kernel/proxmox-boot-pin`. For a kernel that is chosen in GRUB, it counts from when proxroll first saw the choice.',
  },
  'failed-kernel': {
    means:
      'A node would install or boot a kernel that has failed on a node, or that is rejected. A kernel has failed if that node did not come back, fell back, was booted into an older kernel or pinned to one afterwards, or [got worse](#node-health) on it.',
    fix: rich`To keep the kernel off all nodes, run ${cmd`proxroll rollback NODE`} for the node that failed, and for each node that has already installed it. If the kernel was not the cause, repair the node or accept the finding with \`--accept\`.`,
    more: 'Neither `proxroll resume` nor `proxroll cancel` decides this, and the timer never does. A later kernel is not affected. If only guests have failed, the kernel is released when they work on that node again. The failures are recorded in `/var/lib/proxroll/update-trials.json` on the node that runs proxroll.',
  },
  'node-health': {
    means:
      'A patched node is worse than before its update, or cannot be checked. It has lost a service, storage, pool, interface, corosync link, storage path or Ceph daemon, has logged new kernel errors, or has crashed.',
    fix: rich`Repair the node. If its new kernel is the cause, run ${cmd`proxroll rollback NODE`}. To continue with the node as it is, accept the finding with \`--accept\`.`,
    more: 'The run that has patched the node pauses before the next one. Afterwards this is a warning until every node runs that kernel, and `failed-kernel` blocks the runs that would install it. After that run, a single crash or a failed unit outside Proxmox VE only warns, and a stopped service or something that you have removed does not count. A crash is any end of a boot that did not go through systemd, unless a node on another kernel went down too. Crashes and kernel faults stay on record after a reboot. A shared storage that the unpatched nodes have lost too does not count.',
  },
  'replaced-programs': {
    means:
      'VMs are running an older QEMU than the installed one, or daemons such as OSDs are running binaries that an upgrade has replaced.',
    fix: 'Migrate or restart the affected VMs, and restart the affected daemons, when convenient. No reboot is needed.',
  },
  'root-space': {
    means: 'Usage of the root file system exceeds `limits.root_used_percent`. A full disk would interrupt the upgrade.',
    fix: 'Free up space: `apt autoremove` removes old kernels, and `journalctl --vacuum-size=200M` removes old logs.',
  },
  'boot-space': {
    means:
      '`/boot` or the EFI partition has less than `limits.boot_free_mib` free, so another kernel may not fit. On the partitions of proxmox-boot-tool, each pending kernel needs the size of the running one plus a tenth, and at most that limit.',
    fix: rich`Remove old kernels: ${cmd`apt autoremove`}. proxmox-boot-tool also keeps the last kernel of the previous series, until you uninstall it by name.`,
  },
  'archive-space': {
    means: '`/var/cache/apt/archives` has too little space for the downloads.',
    fix: rich`Run ${cmd`apt-get clean`}, or free up other space on that file system.`,
  },
  zfs: {
    means:
      'A ZFS pool is degraded or resilvering. It may not survive a reboot. This is only a warning if the node is neither drained nor rebooted.',
    fix: '`zpool status` shows the affected disk and the fix. If the pool is resilvering, wait; a run in progress waits automatically. Until the disk is replaced, set `nodes.NODE.patch: false`, or set `reboot: never` to install updates only.',
    more: 'Pools that only lack newer features count as healthy. Checksum errors that ZFS has repaired are a warning. A notice about a pool whose disks are all online is only informational. One example is a hostid left from an earlier installation: export and import the pool, or for the root pool run `zgenhostid -f "$(hostid)"` and `update-initramfs -u -k all`, then reboot.',
  },
  'storage-redundancy': {
    means:
      'DRBD, multipath, NVMe over Fabrics or GlusterFS is in use on a node, and it is degraded, still syncing, or its state cannot be read.',
    fix: rich`Run ${cmd`drbdsetup status`}, ${cmd`multipath -ll`}, ${cmd`nvme list-subsys`} or ${cmd`gluster volume heal VOLUME info summary`} on that node, and fix what it reports. A run in progress waits for a sync automatically.`,
    more: 'This blocks the run only if the node will be drained or rebooted. A failed multipath or NVMe path is only a warning, and so is a degraded DRBD resource that keeps an up-to-date copy and a majority without the node. To skip this check for one of the systems, list it in `unchecked_storage`. A GlusterFS brick that is down or in split-brain blocks every server of its volume. The ANA state of NVMe paths, GlusterFS quorum options, GlusterFS servers outside the cluster and the place of the LINSTOR controller are not checked.',
  },
  dpkg: {
    means: 'A package is half installed, or another program is installing packages.',
    fix: rich`Run ${cmd`dpkg --configure -a`}, then ${cmd`apt-get -f install`}. If a package was being unpacked, run ${cmd`apt-get install --reinstall NAME`}. If \`unattended-upgrades\` or a similar program is running, wait; a run in progress waits automatically.`,
  },
  repositories: {
    means:
      'Packages would come from another Debian release, from different suites on different nodes, or from a repository that is not signed.',
    fix: 'Correct the named entry under `/etc/apt`. proxroll never changes repositories.',
    more: 'Backports, differing components and a missing Proxmox VE repository only cause warnings.',
  },
  subscription: {
    means: 'The enterprise repository is enabled without a subscription, so `apt-get update` would fail.',
    fix: 'Install the subscription key, or switch to the no-subscription repository.',
  },
  packages: {
    means:
      'apt would do more than install updates: it would remove packages, downgrade them, switch to another release, or give the nodes different versions. Or the list of rejected versions is damaged.',
    fix: rich`Run ${cmd`apt-get -s dist-upgrade`} on the node to see the details. List packages that may be removed in \`allow_removals\`. If the nodes are meant to get different versions, accept that finding with \`--accept\`. Repair a damaged \`/etc/pve/proxroll-rejections.json\`, or delete it and reject the versions again.`,
    more: "Essential packages are never removed, such as `proxmox-ve`, `pve-manager`, `qemu-server`, `corosync`, Ceph or the running kernel. A new release of Ceph is refused, because all monitors must run it before the first OSD does. Packages that are kept back or phased are listed in the plan and do not block the run. If a machine's package lists could not be refreshed, the finding quotes the package manager's error. A machine on which dnf or apk cannot exclude a rejected version is not patched, and one that gets such a version anyway is reported as failed.",
  },
  'end-of-support': {
    means: 'The node runs a release of Proxmox VE that no longer gets security updates. This never blocks a run.',
    fix: 'Upgrade the cluster to the next major release. For Proxmox VE 8, `proxroll check --release 9` checks the cluster and prints the commands.',
    more: "The dates come from `/etc/os-release`, `distro-info-data` or a built-in table. For guests in `proxroll updates`, Debian's long-term support counts, but paid extensions do not.",
  },
  'apt-holds': {
    means: 'A Proxmox VE, kernel or Ceph package is held by apt and will not be updated.',
    fix: rich`Run ${cmd`apt-mark unhold NAME`} if the package should be updated.`,
  },
  'unattended-upgrades': {
    means:
      'unattended-upgrades is active on a node that proxroll patches. It installs packages on its own schedule, without draining the node.',
    fix: 'No action is needed: proxroll waits while unattended-upgrades is running. To let only proxroll install updates, set `unattended_upgrades: remove`.',
  },
  backups: {
    means:
      'Running guests have no backup from the last 8 days, or from the period set by `backups: { newest: 2d }`. This blocks patching only if `backups.newest` is set. It also warns if the backups that the plan makes may not all fit on their storage, or if the required backup is the only copy of a guest that gets updates, and excludes disks, bind mounts or paths.',
    fix: 'Create the backups with the commands shown in the finding. To patch the node without backups this time, accept the finding with `--accept`; the guests themselves are still not patched.',
    more: "A backup is accepted if `vzdump` created it for this guest (not for an earlier guest with the same VMID) and no later backup of the guest has failed. If `backups.newest` is set, the backup must also still be listed on its storage, and an unreadable storage blocks the run. Without that setting, only the nodes' logs are read. Backups made by other programs are not detected. With `backups.newest`, a failed backup that proxroll itself started or disturbed does not void an earlier one, as long as its run is in this node's history.",
  },
  canaries: {
    means:
      'An update of QEMU, its firmware or LXC is pending, and no guest in `guests.canaries` can try it, or one has failed on it. It is also reported if guests have failed on a node with that update, and have not worked there since.',
    fix: rich`Start the canary, or migrate it to a node that gets the update and does not run proxroll. After a failure, go back with ${cmd`proxroll rollback NODE --package NAME`}. If a guest has failed for another reason, migrate it to that node and start it. To install the update anyway, accept the finding with \`--accept\`.`,
    more: 'A canary that is stopped, missing or renamed is only a warning while no such update is pending. With `return_guests: false`, a canary needs the policy `shutdown` to stay on a drained node.',
  },
  'guest-state': {
    means:
      'A guest can be neither migrated nor stopped: its state or configuration cannot be read, it is stuck, or it is paused and its policy would shut it down.',
    fix: rich`Run ${cmd`qm status VMID --verbose`} on the node of the guest, then resume or stop the guest.`,
  },
  'guest-locks': {
    means: 'A guest is locked, usually by a backup or snapshot.',
    fix: rich`Wait for the task to finish. If you are sure that no task is running, remove the stale lock with ${cmd`qm unlock VMID`} or ${cmd`pct unlock VMID`}.`,
    more: 'proxroll removes only the locks that its own migrations, snapshots, backups and rollbacks have left behind. Hibernated guests stay where they are.',
  },
  'guest-policy': {
    means:
      'A guest prevents its node from rebooting: its policy is `block`, its tags have conflicting policies, or it is an HA guest with the `leave` policy.',
    fix: 'Set a policy for the guest under `guests.policy`, or shut the guest down. To keep it running and reboot its node yourself, set `nodes.NODE.reboot: never`.',
    more: 'A standalone node cannot migrate its guests. Unless all of them may be shut down (`migrate-or-shutdown` or `shutdown`) or go down with the node (`leave`), the node is patched but you must reboot it yourself.',
  },
  'guest-moves': {
    means:
      'A guest that must leave the node cannot be migrated: it has local disks, USB or PCI devices, a bind mount or an ISO image on local storage, or no other node has what it needs.',
    fix: 'Let proxroll shut down the guests that cannot move with `guests: { policy: migrate-or-shutdown }`, or one guest with `guests: { policy: { 101: shutdown } }`. To migrate it with its local disks, use the `migrate-with-disks` policy. The finding has the command that ejects an ISO image, and `proxroll why-not VMID` lists all blockers of a guest. To keep it running and reboot its node yourself, set `nodes.NODE.reboot: never`.',
    more: "A guest with local disks can also migrate to a node with a recent replica (`limits.replica_age_minutes`). An HA guest is sent to its replica before HA maintenance. If a rule prefers its own node or keeps it with other guests, it needs a replica on every node that the HA manager may pick. Copied disks must fit into `limits.copied_disks_gib` and leave 10 % or 50 GiB of the target storage free, whichever is less. Bind mounts and disks given by path can migrate if they are marked `shared=1`, and devices can if a resource mapping covers the target. Other blockers are an HA rule that proxroll cannot interpret; a different CPU with type `host`; a missing bridge, SDN zone or storage; an older release, a QEMU without the VM's machine version, or a pve-manager before 9.2.33 for a guest with a `uid`, unless the run upgrades that node first; fewer CPUs than the VM has; snippets, hookscripts and ROM files that exist only on its node; and a target without exactly one address in the migration network. Proxmox VE's own precondition check also runs before each migration.",
  },
  memory: {
    means: 'The guests of a node do not fit into the memory of the other nodes.',
    fix: 'Give the guests that the finding names the `shutdown` policy, or stop or shrink guests. If `vm_memory: used`, a lower `limits.memory_reserve_percent` or another HA scheduler would be enough, the finding says so.',
    more: 'A VM counts with its full memory. A container, a VM with a lower `balloon` value, and any VM with `vm_memory: used` count with their current usage plus 25 %. The HA manager picks the node with the fewest services and ignores memory, so it may overfill a node, unless `crs` in datacenter.cfg is `ha=static` or `ha=dynamic`.',
  },
};
