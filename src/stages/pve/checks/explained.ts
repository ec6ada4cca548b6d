/** Explains what each check means and how to fix its findings. */
import type { Explanation } from '../../../model/run/finding.ts';
import type { CheckName } from './preflight.ts';

/** `approval` is checked before all other checks, and only when the timer starts the run. */
export const pveCheckExplanations: Readonly<Record<CheckName | 'approval', Explanation>> = {
  approval: {
    means:
      'The timer carries out approved plans only (`timer: approved-plans`), and nobody has approved this one, or the cluster has changed since.',
    fix: 'Look at it with `proxroll plan`, then approve it: `proxroll approve`. To start it at once: `proxroll run`.',
  },
  'config-names': {
    means:
      '`excluded_nodes`, `guests.by_vmid` or `--node` names a node or guest that does not exist. A mistyped name would protect nothing.',
    fix: 'Correct the name, or remove it when the machine is gone.',
  },
  lock: {
    means: 'Another run is in progress in this cluster.',
    fix: 'On the node that the finding names: `proxroll status`. Wait for its end, or cancel it with `proxroll cancel`.',
    more: 'A lock that is no longer renewed expires after two minutes.',
  },
  window: {
    means: 'No maintenance window (`windows`) is open, or the node would not be done before it closes.',
    fix: 'Wait for the next window, or change `windows`.',
  },
  quorum: {
    means: 'The cluster has no quorum, or would lose it while a node reboots.',
    fix: 'Bring missing nodes back (`pvecm status`). Repair a quorum device that is not connected, or remove it: `pvecm qdevice remove`. For two nodes: add a quorum device, or accept the risk with `accept_quorum_loss: true`.',
    more: 'With two nodes and neither a quorum device nor `two_node`, `/etc/pve` is read-only and no guest can be started while one of them reboots. With HA this is always refused, because the HA manager would fence the other node. With three or four nodes no second one may fail meanwhile, which is a remark. A node with a `corosync.conf` that shows no cluster is cut off, not single: `journalctl -b -u corosync -u pve-cluster`.',
  },
  online: {
    means: 'A node is missing from the cluster. No other one is taken offline meanwhile, even when the missing one is excluded.',
    fix: 'Start it, or remove it if it is gone for good: `pvecm delnode NODE`.',
  },
  'corosync-config': {
    means:
      "A node's `/etc/corosync/corosync.conf` has another `config_version` than the cluster's `/etc/pve/corosync.conf`. It runs on, but the others refuse it after its next boot.",
    fix: 'Compare both files on that node, put the right one in both places, then: `corosync-cfgtool -R`.',
  },
  ssh: {
    means: 'A node that is to be patched cannot be reached by ssh.',
    fix: 'Not reachable: check sshd and port 22 from this node. Unknown host key: make sure that it is the right machine, then run `pvecm updatecerts` on it. Login refused: make the login of `ssh_user` work by hand. No answer: look at its console.',
    more: 'Host keys are never accepted at first sight. An excluded node that does not answer is a warning: it takes no guests.',
  },
  hold: {
    means:
      'A file from `hold_paths` is on the node: it is neither patched nor rebooted, and takes no guests. For the whole cluster it is `/etc/proxroll/maintenance` on the node that carries proxroll: the timer starts nothing.',
    fix: '`proxroll unhold NODE` or `proxroll unhold --cluster`, or remove the file.',
  },
  versions: {
    means: 'The nodes run different releases of Proxmox VE, or one that is older than 8.',
    fix: 'Finish the upgrade to the new release first.',
    more: 'Different versions of the same release are a remark.',
  },
  clocks: {
    means: 'The clocks of two nodes differ by more than `limits.clock_offset_ms`. The HA manager and Ceph depend on them.',
    fix: '`chronyc tracking` shows what is wrong, `chronyc makestep` sets the clock.',
    more: 'A clock that may not be synchronised is a warning.',
  },
  ha: {
    means:
      'The HA manager is busy or not healthy: a service is moving, in error, fenced or in recovery, a node is in maintenance, or its master or a local manager (LRM) has not reported for 30 seconds.',
    fix: 'Most of it passes: wait and look at `ha-manager status`. A service in `error`: `ha-manager set SID --state disabled`, which stops it, and once the error is gone `--state started`. Maintenance that was left behind: `ha-manager crm-command node-maintenance disable NODE`.',
  },
  ceph: {
    means: 'Ceph cannot spare a host now: OSDs are down, placement groups are not active+clean, or it reports a problem that may matter.',
    fix: '`ceph -s`, and repair what it shows. If you know that a warning is harmless, add its code to `harmless_ceph_checks` or mute it: `ceph health mute CODE`.',
    more: 'Codes that do not matter for a reboot are passed over, such as `RECENT_CRASH`, `PG_NOT_SCRUBBED` or `POOL_TOO_FEW_PGS`. `noout` that you have set stays and is a warning, as are `noscrub`, `nodeep-scrub` and `notieragent`; other flags stop the run. A node stays up while it has the only manager, or a monitor that is needed for quorum. OSDs are recognised by the name of their host in the CRUSH tree: where a host there is no node of the cluster, nodes without OSDs of their own name stay up, because these may be theirs.',
  },
  storages: {
    means: 'A storage does not work on a node where it is enabled.',
    fix: '`pvesm status` on that node.',
    more: 'Only a storage for guests on a node that is to be patched blocks. A run in progress waits ten minutes for it. A shared storage that no node reaches while the run has guests stopped (a NAS in a VM, for instance) is a warning.',
  },
  'storage-servers': {
    means: 'The node, or a guest that its turn restarts, serves a storage on which running guests have disks. They would hang meanwhile.',
    fix: 'Give those guests the policy `shutdown`: they then stop before the server and start after it. Or stop them yourself, move their disks, or accept the stall with `leave`.',
    more: 'A guest that serves storage needs the policy `shutdown` too, unless it migrates live. HA guests on other nodes are not shut down for it. A server is recognised by its name, by the addresses of the nodes, and by its network card in their neighbour tables; one behind a router or with a passed-through network card only by its name.',
  },
  tasks: {
    means: 'A backup, migration or other task is running on the node.',
    fix: 'Wait for its end, or stop it. A run in progress waits by itself, for `deadlines.drain` at most.',
    more: 'Consoles do not count. Tasks on nodes that are not to be patched are a warning.',
  },
  proxlb: {
    means: "ProxLB, or the HA manager's own balancer, would move guests at the same time as the run.",
    fix: 'Set `deactivate_proxlb: true` or `deactivate_rebalance: true`: it is switched off for the run and on again afterwards.',
  },
  leftovers: {
    means: 'Work of an earlier run may still be going on, such as an upgrade.',
    fix: 'Look at the unit that is named with `systemctl status`, wait for its end, then `systemctl stop` and `systemctl reset-failed` it.',
  },
  services: {
    means: 'A service that the node needs does not run.',
    fix: '`systemctl status NAME` on that node, and start it.',
    more: '`pve-cluster` and `corosync` block, with HA in use also `pve-ha-lrm` and `pve-ha-crm`. Others are a warning.',
  },
  'failed-units': {
    means: 'Units that had failed before the run. After a reboot only new failures count.',
    fix: '',
  },
  'backup-server': {
    means: 'A backup server that would go down with the node is working: a backup, restore, verification, garbage collection or sync.',
    fix: 'Wait for its end, or stop it: `proxmox-backup-manager task list`. A run in progress waits by itself.',
    more: 'This is asked of Proxmox Backup Server on the node itself, and of one in a guest that `machines` names with `kind: pbs`, unless that guest moves live. A backup server that does not answer blocks as well.',
  },
  'boot-facts': {
    means:
      'It could not be read which kernel the node runs or would boot. Without that, nobody can tell whether it must reboot, and whether it did.',
    fix: 'Run the command that the finding names on that node.',
  },
  'boot-loader': {
    means: 'The kernel that is to boot is missing on an EFI partition that proxmox-boot-tool manages. The node may boot from any of them.',
    fix: '`proxmox-boot-tool refresh` on that node; `proxmox-boot-tool status` shows what is where.',
    more: 'A partition that is listed and gone, because its disk was replaced, is a remark.',
  },
  'next-boot': {
    means:
      'The node might not come back from a reboot: its own name resolves to no address of its own, a file system in `/etc/fstab` is missing, or a DKMS module that it uses does not exist for its next kernel.',
    fix: 'Correct `/etc/hosts` (`getent ahosts NAME`), or the line in `/etc/fstab`; add `nofail` where the node can do without the disk. For a DKMS module install the headers that the finding names, pin the running kernel, or remove the module with `dkms remove`.',
    more: 'Missing headers are a warning until the kernel is installed; from then on the missing module blocks the reboot. A module that is not loaded is always a warning. If dkms is installed and `dkms status` cannot be read, the node does not reboot.',
  },
  'reboot-due': {
    means:
      'Why the node should reboot: a newer kernel is installed, `/run/reboot-required` is there, or packages were updated that need it (libc6, systemd, dbus, microcode, firmware, ZFS).',
    fix: '',
  },
  'new-kernel': {
    means: 'What happens if the new kernel does not boot. Most nodes have no automatic way back.',
    fix: 'Have the console at hand (IPMI or a monitor): the old kernel is in the boot menu, with GRUB under "Advanced options".',
    more: 'With `new_kernel: try` a power cycle brings the old kernel back, where the boot loader can do that: systemd-boot of proxmox-boot-tool, and GRUB with `/boot` on ext4 or FAT on a plain partition. On LVM, RAID, ZFS or btrfs GRUB cannot. `proxmox-boot-tool kernel pin VERSION --next-boot` is no way back: only a system that has booted takes that pin away.',
  },
  'replaced-programs': {
    means: 'VMs run on an older QEMU than installed, or daemons such as OSDs run from replaced programs.',
    fix: 'Migrate or restart them when convenient. No reboot is needed.',
  },
  'root-space': {
    means: 'The root file system is fuller than `limits.root_used_percent`. A full disk stops an upgrade halfway.',
    fix: 'Free space: `apt autoremove` removes old kernels, `journalctl --vacuum-size=200M` old logs.',
  },
  'boot-space': {
    means: '`/boot` or the EFI partition has less room than `limits.boot_free_mib` for another kernel.',
    fix: 'Remove old kernels: `apt autoremove`.',
  },
  'archive-space': {
    means: 'There is no room for the downloads in `/var/cache/apt/archives`.',
    fix: '`apt-get clean`, or free other space there.',
  },
  zfs: {
    means: 'A ZFS pool is degraded or resilvering. It may not survive a reboot.',
    fix: '`zpool status` names the disk and the fix. A resilver: wait; a run in progress waits by itself.',
    more: 'Pools that only lack newer features count as healthy. A pool that complains while all its disks are online is a remark, such as one with the hostid of an earlier installation: export and import it, or for the root pool `zgenhostid -f "$(hostid)"`, `update-initramfs -u -k all` and a reboot.',
  },
  dpkg: {
    means: 'A package is half installed, or somebody else is installing packages.',
    fix: '`dpkg --configure -a`, then `apt-get -f install`; a package that was being unpacked: `apt-get install --reinstall NAME`. For `unattended-upgrades` and the like just wait; a run in progress does.',
  },
  repositories: {
    means:
      'Packages would come from another Debian release, from different suites on different nodes, or from a repository that is not signed.',
    fix: 'Correct the entry that is named below `/etc/apt`. proxroll never changes repositories.',
    more: 'Backports, different components, and no repository of Proxmox VE at all are warnings.',
  },
  subscription: {
    means: 'The enterprise repository is enabled without a subscription, so `apt-get update` would fail.',
    fix: 'Install the subscription key, or switch to the no-subscription repository.',
  },
  packages: {
    means: 'apt would do more than update: remove packages, install an older version or another release, or give nodes different versions.',
    fix: '`apt-get -s dist-upgrade` on the node shows the same. Name packages that may go in `allow_removals`.',
    more: 'What a node needs is never removed, such as `proxmox-ve`, `pve-manager`, `qemu-server`, `corosync`, Ceph or the running kernel. Packages that are kept back or phased are named in the plan and stop nothing. Where the lists of a machine could not be refreshed, the finding has what its package manager complains about.',
  },
  'apt-holds': {
    means: 'A package of Proxmox VE, a kernel or Ceph is on hold in apt and stays as it is.',
    fix: '`apt-mark unhold NAME` if it should be updated.',
  },
  'unattended-upgrades': {
    means:
      'unattended-upgrades is active on a node that proxroll patches. It installs packages at its own times, without emptying the node.',
    fix: 'Nothing has to be done: proxroll waits while it works. To leave packages to proxroll: `unattended_upgrades: remove`.',
  },
  backups: {
    means:
      'Running guests have no backup of the last 8 days, or none as young as `backups: { newest: 2d }` wants it. Only then it keeps nodes and guests from being patched.',
    fix: 'Make the backups with the commands that are shown.',
    more: 'A backup counts if `vzdump` made it of this guest, not of an earlier one with the same VMID, and no later backup of the guest has failed. With `backups.newest` it must also be listed by its storage; if the storage cannot be read, the answer is unknown and blocks too. Without that setting only the logs of the nodes are read. Backups that other programs make are not known.',
  },
  'guest-state': {
    means:
      'A guest can be neither moved nor stopped: its state or configuration cannot be read, it is stuck, or it is paused and its policy would shut it down.',
    fix: 'Look at it on its node: `qm status VMID --verbose`. Resume or stop it.',
  },
  'guest-locks': {
    means: 'A guest is locked, usually by a backup or snapshot.',
    fix: 'Wait for the task. Where none is running, the lock was left behind: make sure, then `qm unlock VMID` or `pct unlock VMID`.',
    more: 'proxroll removes only locks of its own migrations and snapshots that a power cut left behind. Hibernated guests stay where they are.',
  },
  'guest-policy': {
    means: 'A guest keeps its node up: its policy is `block`, its tags say different things, or it is an HA guest with the policy `leave`.',
    fix: 'Set its policy under `guests.by_vmid`, or shut it down.',
    more: 'A single node has no other one for its guests: unless all of them may be shut down (`shutdown`) or go down with it (`leave`), it is patched and its reboot is left to you.',
  },
  'guest-moves': {
    means:
      'A guest that must leave the node cannot be moved: it has local disks, USB or PCI devices, a bind mount, an ISO image on local storage, or no other node has what it needs.',
    fix: 'Let it be shut down for the reboot: `guests: { default: shutdown }`, or for one guest `guests: { by_vmid: { 101: shutdown } }`. To copy local disks along: `migrate-with-disks`.',
    more: 'Local disks also move to a node with a fresh replica (`limits.replica_age_minutes`). An HA guest needs one on every node that its rules allow. Copied disks must fit into `limits.copied_disks_gib` and leave a tenth of the target storage free, or 50 GiB. Bind mounts and disks by path move when they are declared `shared=1`, devices when a resource mapping has them on the target. Other obstacles: another CPU with type `host`, a missing bridge, SDN zone or storage, an older QEMU or release, fewer CPUs than the VM has, snippets, hookscripts and ROM files that only its node has, a target without exactly one address in the migration network. Before each move Proxmox VE is asked, too.',
  },
  memory: {
    means: 'The guests of a node do not fit into the memory of the others.',
    fix: 'Shut down or shrink guests, let some be shut down for the reboot (`shutdown`), or lower `limits.memory_reserve_percent`.',
    more: 'A VM counts with all of its memory; a container, or a VM with a lower `balloon`, with what it uses and a quarter more. The HA manager chooses the node with the fewest services and ignores memory unless `crs` in datacenter.cfg says `ha=static` or `ha=dynamic`, so it may fill a node.',
  },
};
