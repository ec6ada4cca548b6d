# Every key of proxroll with its default. Remove the "#" of those that you change.
# A complete example to start from: /usr/share/doc/proxroll/examples/household.yaml
# Check it with: proxroll config check
# Figures may have a unit (90m, 95%, 2 TiB), and one value may stand where a list is wanted.

# When nodes may be patched: days and times, such as `sat,sun 04:00-08:00`. A window that ends before it begins
# ends on the next day. A node is only started if it should be finished before the window closes. Without
# windows: at any time.
# (list of texts)
#windows: []

# The time zone of the windows, such as `Europe/Berlin`. `local` is the node's own.
# (text)
#time_zone: local

# Nodes that are neither patched nor rebooted. They still count for quorum and may receive guests.
# (list of texts)
#excluded_nodes: []

# What may happen to guests. HA guests are moved by the HA manager according to its rules. With `shutdown`,
# their HA state is set to `ignored` for that time and restored afterwards.
#guests:

#   What happens to a running guest when its node must be emptied. `migrate`: move it (a VM live, a container
#   with a restart); its disks must be on shared storage or replicated. `migrate-with-disks`: the same, and copy
#   its local disks. `restart`: shut it down, move it and start it there. `shutdown`: shut it down for the
#   reboot, and start it again on the same node. `leave`: do nothing; it goes down with its node. `block`: do
#   not patch its node. A guest that cannot be moved as set here blocks its node as well. `docs/guests.md` says
#   which one fits.
#   (one of migrate, migrate-with-disks, restart, shutdown, leave, block)
#  default: migrate

#   The same for guests with a tag. `by_vmid` overrides a tag, and a tag overrides the default. A guest whose
#   tags disagree blocks its node until `by_vmid` decides.
#   (mapping to one of migrate, migrate-with-disks, restart, shutdown, leave, block)
#  by_tag: {}

#   The same for one guest.
#   (mapping to one of migrate, migrate-with-disks, restart, shutdown, leave, block)
#  by_vmid: {}

#   Guests that are patched after the nodes: VMID and name, such as `110: dns1`. Both must match, because VMIDs
#   get reused. `proxroll guests` prints the lines to paste. With `110: {name: dns1, snapshot: true}` the guest
#   gets a snapshot first and is rolled back if something does not run again; `snapshot: keep` leaves the
#   rollback to you. `checks` lists what must answer afterwards, such as `http://:3000/api/health`. `ssh:
#   USER@ADDRESS` is for a VM without a guest agent. `docs/guests.md` has more.
#   (mapping to the settings of one of several kinds)
#  patch: {}

#   Guests with one of these tags are patched as well, including ones tagged later. Their names are not
#   compared.
#   (list of texts)
#  patch_tags: []

#   Guests with one of these tags are never patched, even if they are listed above.
#   (list of texts)
#  never_patch_tags: []

#   The same as `clean_up` for nodes, in guests and other machines that were patched. `clean_up: none` for nodes
#   counts here too.
#   (one of none, kernels, autoclean, autoremove)
#  clean_up: kernels

# Other machines to update after the guests, each under a name that you choose. `kind` is `pbs` for Proxmox
# Backup Server, `omv` for OpenMediaVault, `linux` for any other Debian or Ubuntu, `unifi` for a UniFi
# controller and its devices. `host: 192.0.2.5` is a machine that is reached over ssh (`user` if that is not
# root); `vmid: 101, name: pbs` is a guest of this cluster. Machines with a lower `wave` go first. `checks`,
# `snapshot`, `upgrade`, `reboot` and `hold_paths` work as they do for guests and nodes. `docs/machines.md` has
# more.
# (mapping to the settings of one of several kinds)
#machines: {}

# Whether guests must have a backup (`vzdump`, also to Proxmox Backup Server) before anything is patched.
#backups:

#   How old the newest backup of a running guest may be, such as `2d`: otherwise its node is not patched, and
#   neither is the guest. The backup must exist on its storage, and the last backup of the guest must not have
#   failed. `any`: `proxroll check` only names guests without a backup of the last 8 days.
#   (text)
#  newest: any

# Certificates from your own CA, renewed when a third of their lifetime remains, each under a name that you
# choose. `names` are the host names in it; `ca` is the machine of your CA, such as `113` for a guest; `npm`
# (Nginx Proxy Manager) or `files` (any other server) is where it is used. `docs/certificates.md` has more.
# (mapping to settings of its own)
#certificates: {}

# Exporters that provide metrics to Prometheus (`node`, `process`, `blackbox`), installed at the end of a run
# and kept up to date like other packages. `node: {on: [nas, 110, pve1], listen: 192.0.2.0/24}` lists entries of
# `machines`, VMIDs of guests that are patched, and nodes. `listen` is the address to listen on, or a network in
# which each machine uses its own address; by default an exporter listens on all addresses.
# `docs/notifications.md` has more.
# (mapping to settings of its own)
#exporters: {}

# The Prometheus server, such as `http://192.0.2.9:9090`, to check that it can reach the exporters. If it needs
# a login: `{server: ADDRESS, token: {file: PATH}}`, or `login: {user: NAME, password: {file: PATH}}`; `ca_file`
# is for a certificate of your own CA.
# (the settings of one of several kinds)
#prometheus: none

# Where notifications go, each under a name that you choose: mail, Discord, ntfy, Gotify or any webhook.
# `proxroll notify test` sends a test message to all of them. `docs/notifications.md` has the keys of each kind.
# By default root gets a mail a day before the timer starts a run, before each reboot, when a run pauses, fails
# or cannot start, and at its end if a machine failed or something is left to do; Proxmox VE forwards it to its
# own notification targets. `receivers: {}` turns that off.
# (mapping to the settings of one of several kinds)
#receivers: {root: {kind: mail, severity: warning, about: [paused, failed, blocked, finished, not-back], to: [root]}, root-reboots: {kind: mail, severity: info, about: [planned, reboot], to: [root]}}

# Send the plan of a run a day before `proxroll.timer` starts it, if there is anything to do.
# (true or false)
#announce_runs: true

# Where links in notifications and alerts lead: the address at which you open Proxmox VE, such as
# `https://pve.example.org:8006`. `auto` is the address of the node proxroll runs on, with port 8006. The page
# of `proxroll page on` has the same host name.
# (the settings of one of several kinds)
#web_address: auto

# What is installed. `full`: everything, as with `apt-get dist-upgrade`. `security`: only versions from a
# security repository, as unattended-upgrades selects them, with their dependencies and the packages in
# `upgrade_also`. `none`: nothing, to reboot only.
# (one of full, security, none)
#upgrade: full

# Packages that `upgrade: security` installs from any repository, such as `pve-*`: Proxmox has no separate
# security repository.
# (list of texts)
#upgrade_also: []

# When a node reboots. `when-needed`: if the upgrade only takes effect with a reboot, or one is already due.
# `always`: after every upgrade. `never`: not at all; the report says which reboots are due. `proxroll run
# --reboot-only` reboots every node once and installs nothing.
# (one of when-needed, always, never)
#reboot: when-needed

# How nodes reboot. `normal`: through firmware and boot loader. `soft`: where only programs need a restart, such
# as after an update of libc6, they all start anew and the kernel goes on, which saves the minutes that the
# firmware takes (Proxmox VE 9). `quick`: the running kernel starts the next one (kexec), which saves them too.
# `auto`: in the fastest way that is safe for the node. Guests leave the node as for any reboot. Where the
# faster way is not enough, or not sure to work, the node reboots normally, and the plan says why.
# (one of normal, auto, soft, quick)
#reboot_by: normal

# The same for single nodes, such as `pve3: normal`.
# (mapping to one of normal, auto, soft, quick)
#reboot_by_node: {}

# When a node is emptied. `auto`: before its upgrade, if it will reboot or the packages are known to disturb
# running guests or the HA manager. `always`: before every upgrade. `when-rebooting`: only right before a
# reboot. Guests with `shutdown` keep running until right before the reboot, except with `always`.
# (one of auto, always, when-rebooting)
#drain: auto

# Move guests back to their node when it is healthy again. HA guests go back according to their HA rules; if
# failback is switched off, proxroll moves them back.
# (true or false)
#return_guests: true

# How a node boots a new kernel for the first time. `boot`: as with any reboot. `try`: for one boot only, so
# that a power cycle brings back the old kernel; it becomes the default once the node is healthy. Nodes whose
# boot loader cannot do that boot as usual, with a warning from `proxroll check`. `try-or-block`: such nodes
# keep the run from starting. A pinned kernel stays pinned.
# (one of boot, try, try-or-block)
#new_kernel: boot

# What the timer may start. `approved-plans`: only the plan that somebody has approved with `proxroll approve`.
# If the cluster has changed since, you are told what is new, and nothing starts; `moved_packages: go-on`
# accepts other packages.
# (one of any-plan, approved-plans)
#timer: any-plan

# Whether the run pauses after the first node, so that you can look at it before the others are patched. `wait`:
# always. `wait-for-new-kernel`: after the first node that has booted a new kernel. `proxroll resume` continues.
# (one of go-on, wait, wait-for-new-kernel)
#after_first_node: go-on

# What to do when a node logs a kernel error after its reboot that it did not log before: `pause` the run until
# you have looked, or `warn` and continue.
# (one of pause, warn)
#kernel_errors: pause

# What to do when a repository has changed since the plan, so that a node would get other packages: `pause` and
# show the difference, or `go-on` with the new ones and log them.
# (one of pause, go-on)
#moved_packages: pause

# Packages that an upgrade may remove, such as `libfoo*`. Any other removal stops the run, except for old
# kernels. Packages that a node needs are never removed, even if they are listed here.
# (list of texts)
#allow_removals: []

# When to run `dpkg --configure -a` on a node with an interrupted dpkg. `own`: only if it was the upgrade of
# this run.
# (one of own, always, never)
#repair_dpkg: own

# What to delete after a node was patched. `kernels`: old kernels, so that they do not fill `/boot`.
# `autoclean`: only downloaded packages that are no longer in any repository. `autoremove`: these, old kernels,
# and all packages that are no longer needed. The running kernel, the next one to boot and the previous one are
# always kept, and so is what you have installed yourself or what runs.
# (one of none, kernels, autoclean, autoremove)
#clean_up: kernels

# What to do with unattended-upgrades where it installs packages beside proxroll: `leave` it, which the plan
# then says, or `remove` the package from nodes, guests and machines when they are patched.
# (one of leave, remove)
#unattended_upgrades: leave

# For two nodes without a quorum device: let one reboot although the other loses quorum meanwhile (`/etc/pve` is
# read-only, and no guest can be started). Not possible with HA resources.
# (true or false)
#accept_quorum_loss: false

# Stop ProxLB during the run, and start it again at the end. Otherwise a running ProxLB keeps a run from
# starting, because it would move guests at the same time.
# (true or false)
#deactivate_proxlb: false

# Switch off automatic rebalancing of the HA manager (`crs: ha-auto-rebalance` in datacenter.cfg, Proxmox VE
# 9.2) during the run, and restore it at the end. Otherwise it keeps a run from starting if HA is in use,
# because it would move guests at the same time.
# (true or false)
#deactivate_rebalance: false

# Ceph health warnings that do not stop a run, such as `POOL_NO_REDUNDANCY`, in addition to those that never do.
# Ceph errors, OSDs that are down and placement groups that are not clean always stop it.
# (list of texts)
#harmless_ceph_checks: []

# A node on which one of these files exists is not patched. The text in the file is shown as the reason.
# (list of texts)
#hold_paths: [/etc/proxroll/hold]

# The ssh user on the other nodes. Any user other than root runs all commands with sudo and is as powerful as
# root; `proxroll config sudoers` prints the rule that it needs.
# (text)
#ssh_user: root

# Private keys for ssh. If empty: root's own keys, which Proxmox VE uses as well (`/root/.ssh/id_rsa`,
# `/root/.ssh/id_ed25519`).
# (list of texts)
#ssh_keys: []

# How many past runs are kept in `/var/lib/proxroll/runs`; the oldest are deleted first.
# (whole number, 1 or more)
#keep_runs: 100

# How long a run is kept, in days, even if there are fewer than `keep_runs`. The latest is always kept.
# (whole number, 1 or more)
#keep_days: 730

# Metrics for Prometheus; `docs/notifications.md` describes each.
#metrics:

#   The folder of node_exporter's textfile collector. `proxroll.prom` is written there during a run and by
#   `proxroll metrics`. If the folder does not exist, nothing is written.
#   (text)
#  textfile_folder: /var/lib/prometheus/node-exporter

#   Also look into running guests that are not patched, through their agent or container, and report pending
#   updates and restarts that nobody has planned.
#   (true or false)
#  all_guests: false

# Limits and thresholds.
#limits:

#   A machine whose root file system is fuller than this is not patched, in percent.
#   (whole number, 1 to 100)
#  root_used_percent: 90

#   Free space needed in `/boot` and on the EFI partition for a new kernel, in MiB.
#   (whole number, 0 or more)
#  boot_free_mib: 200

#   Memory of a node that must stay free when it receives guests, in percent.
#   (whole number, 0 to 90)
#  memory_reserve_percent: 10

#   Total size of the local disks of one guest up to which they are copied (`migrate-with-disks`), in GiB.
#   (whole number, 1 or more)
#  copied_disks_gib: 100

#   How old the last replication of a guest may be for it to move to its replica, in minutes.
#   (whole number, 1 or more)
#  replica_age_minutes: 60

#   How far the clocks of two nodes may differ, in milliseconds. The HA manager complains from 2 s on.
#   (whole number, 100 or more)
#  clock_offset_ms: 2000

#   How many nodes may be skipped because they could not be emptied, before the run pauses. A node that is half
#   patched or does not come back always pauses the run.
#   (whole number, 0 or more)
#  failed_nodes: 0

#   How many guests are patched at the same time. It starts with one and doubles as they succeed; restarts are
#   always one by one.
#   (whole number, 1 to 16)
#  guests_at_once: 4

#   How many guests are moved off a node, or back to it, at the same time. `max_workers` in datacenter.cfg is
#   never exceeded, moves by the HA manager included.
#   (whole number, 1 to 16)
#  moves_at_once: 2

#   How many guests are moved to one node at the same time, moves by the HA manager included. `max_workers`
#   applies here too.
#   (whole number, 1 to 16)
#  moves_to_one: 2

# How long a step may take before the run pauses.
#deadlines:

#   For `apt-get update`, in minutes.
#   (whole number, 1 to 1440)
#  refresh: 10

#   For the download of packages, in minutes.
#   (whole number, 1 to 1440)
#  fetch: 60

#   For the HA manager to put a node into maintenance mode, or take it out, in minutes.
#   (whole number, 1 to 1440)
#  maintenance: 10

#   For emptying a node, and for a backup or other work to end before a node or a start by the timer, in
#   minutes.
#   (whole number, 1 to 1440)
#  drain: 120

#   For moving, stopping or starting one guest (at least 50 s for each GB of memory, and the same for its
#   disks), in minutes.
#   (whole number, 1 to 1440)
#  guest: 30

#   For `apt-get dist-upgrade`, in minutes.
#   (whole number, 1 to 1440)
#  upgrade: 120

#   For a node to reboot and answer again, in minutes.
#   (whole number, 1 to 1440)
#  reboot: 30

#   For a whole run, without pauses; after that no other node is started, in minutes.
#   (whole number, 1 to 1440)
#  run: 1440

#   For a node to be healthy again after it booted: cluster, services, storage, HA and Ceph, without the start
#   of its guests, in minutes.
#   (whole number, 1 to 1440)
#  rejoin: 20

# How often a step is tried before the run pauses. proxroll first checks whether the step took effect, and logs
# each retry.
#attempts:

#   For `apt-get update`.
#   (whole number, 1 to 20)
#  refresh: 3

#   For the download of packages.
#   (whole number, 1 to 20)
#  fetch: 3

#   For moving a guest off its node (to another node each time, if possible), and for moving it back live.
#   (whole number, 1 to 20)
#  guest: 2

#   For `apt-get dist-upgrade` while dpkg is locked; a failed upgrade is never repeated.
#   (whole number, 1 to 20)
#  upgrade: 3

#   For the reboot command, if the node did not reboot.
#   (whole number, 1 to 20)
#  reboot: 3

#   For every other step; all of them are safe to repeat.
#   (whole number, 1 to 20)
#  other: 3
