# yaml-language-server: $schema=/usr/share/proxroll/schemas/config.schema.json
# Every key of proxroll with its default. Uncomment those that you change.
# For the recommended settings of your cluster: proxroll setup
# Check it with: proxroll config check
# Numbers may have a unit (90m, 95%, 2 TiB), and a single value may be given instead of a list.

# When runs start, each schedule under a name that you choose, such as
# `nightly: {schedule: daily 03:00, targets: type:ct}`. `schedule` gives one time or a list, such as
# `sun 04:00`, `weekends 03:00` or `first sunday 04:00`. `targets` and `stages` limit the run, as they do for
# `proxroll run`. With both, it covers the targets that are in those stages. `upgrade`, `reboot`, `windows`,
# `timer` and `announce_runs` override the top-level keys. Here, `reboot` also applies to guests and other
# machines. If a machine has its own `upgrade` or `reboot`, the value that does less applies. `proxroll setup`
# writes the first schedules and turns the timer on. After that, a change takes effect when the file is saved.
# `proxroll hold NAME` skips the next run of one.
# (mapping to settings of its own)
#schedules: {}

# When nodes, guests and other machines may be patched: days and times, such as `sat,sun 04:00-08:00`, with the
# same words for days as in `schedules`. If the end time is before the start time, the window ends on the next
# day. Work on a node only begins if it is expected to finish before the window closes. If the list is empty, a
# schedule has four hours to begin its machines, and your own runs may work at any time.
# (list of texts)
#windows: []

# The time zone of the schedule and the windows, such as `Europe/Berlin`. `local` uses the node's time zone.
# (text)
#time_zone: local

# What differs for individual nodes, such as `pve2: {reboot: never}`. Nodes that are not listed are patched too.
# `reboot`, `upgrade` (`full` or `security`), `reboot_by` and `ssh_port` override the top-level keys. With
# `reboot: never`, a guest that cannot leave the node does not block the run: the node is patched in place, or
# skipped if its packages need a drain, and only `proxroll run --reboot-only pve2` reboots it. `unlock`
# (`manual` or `automatic`) allows reboots after which an encrypted disk needs its passphrase. `patch: false`:
# the node is neither patched nor rebooted. It still counts for quorum, and may be switched off if the others
# keep quorum during each reboot. `receive_guests: false`: it gets no guests of other nodes, but its own return.
# The HA manager follows only its own rules, so a run does not start if it could pick such a node.
# (mapping to settings of its own)
#nodes: {}

# How guests are moved and patched. A selector is a VMID, the name of a guest, `tag:NAME`, `pool:NAME`,
# `type:ct`, `type:vm` or `all`. For each setting, the first of these that has it wins, and two tags that
# disagree are an error. Tags match in any letter case.
#guests:

#   What happens to a running guest when its node must be emptied, by selector:
#   `{all: shutdown, tag:db: migrate, 140: block}`. The policies are `migrate` (the default),
#   `migrate-or-shutdown`, `migrate-with-disks`, `restart`, `shutdown`, `leave` and `block`. See
#   `docs/guests.md` for how to choose.
#   (mapping to one of migrate, migrate-with-disks, restart, migrate-or-shutdown, shutdown, leave, block)
#  policy: {}

#   Guests to patch, by selector: `{type:ct: {snapshot: true}, 110: dns1, tag:frozen: false}`. `true` or any
#   setting selects them, including guests created later, and `false` or `never` excludes them. `proxroll setup`
#   adds entries for new guests. By default, a guest that its update breaks is saved and then rolled back to a
#   snapshot. `snapshot: keep` leaves that to you. Further settings include `backup`, `checks` and `update`. See
#   `docs/guest-updates.md`.
#   (mapping to a value in one of several formats)
#  patch: {}

#   Guests that try an update of QEMU, its firmware or LXC first, each given by VMID and name, such as
#   `150: test-vm`. Their node is patched first. They are restarted there, and must answer as before (guest
#   agent, and `checks` under `guests.patch`) before the next node is touched. They must be running, and not on
#   the node that runs proxroll, which is patched last.
#   (mapping to text)
#  canaries: {}

#   What to delete in guests and other machines after they were patched, with the same values as the top-level
#   `clean_up`. If that is `none`, nothing is deleted here either.
#   (one of none, kernels, autoclean, autoremove)
#  clean_up: kernels

# How long a guest keeps the snapshot from before a verified update, in days, so that `proxroll rollback GUEST`
# can undo the update. A guest keeps at most two. They go earlier if their pool runs short or they would prevent
# a migration. `0` deletes the snapshot at once.
# (whole number, 0 to 30)
#keep_snapshot_days: 3

# Other machines to update after the guests, each under a name that you choose. `kind` is `pbs` for Proxmox
# Backup Server, `omv` for OpenMediaVault, `linux` for any other machine that runs Debian, Ubuntu, Fedora,
# Alpine or a derivative, `unifi` for a UniFi controller and its devices. `host: 192.0.2.5` is a machine that is
# reached over ssh (add `user` to log in as someone other than root); `vmid: 101, name: pbs` is a guest of this
# cluster. Machines with a lower `wave` go first. `checks`, `snapshot`, `backup`, `update`, `upgrade`, `reboot`
# and `hold_paths` work as they do for guests and nodes. See `docs/guest-updates.md`.
# (mapping to a value in one of several formats)
#machines: {}

# The servers of storages whose entry in `storage.cfg` does not show them, such as `{ tank: 192.0.2.5 }`. Each
# is an address or host name, or a list. `none` says that the storage survives the restart of any one machine. A
# shared storage of a type that proxroll does not know needs an entry. See `docs/guests.md`.
# (mapping to a value in one of several formats)
#storage_servers: {}

# Whether guests must have a backup (`vzdump`, also to Proxmox Backup Server) before anything is patched.
#backups:

#   The maximum age of the newest backup of each running guest, such as `2d`. If the backup is older, neither
#   the guest nor its node is patched. The backup must exist on its storage, and the last backup of the guest
#   must not have failed. It counts even if it excludes disks, bind mounts or paths. With `any`, no backup is
#   required, and `proxroll check` only lists guests that have none from the last 8 days.
#   (text)
#  newest: any

# Certificates from your own CA, renewed when a third of their lifetime remains, each under a name that you
# choose. `names` lists the host names that the certificate covers; `ca` is the machine that runs your CA, such
# as `113` for a guest; `npm` (Nginx Proxy Manager) or `files` (any other server) says where to install it. See
# `docs/extras.md`.
# (mapping to settings of its own)
#certificates: {}

# Your own commands, such as a ping of healthchecks.io around each run. Each pair has a name that you choose:
# `hooks: {kubernetes: {for: guests, only: [tag:k8s], before: /usr/local/sbin/drain, after: /usr/local/sbin/undrain}}`.
# `for` is `run`, `nodes`, `guests` or `machines`; `only` limits the hook to some nodes, machines, or guests by
# their selectors. The commands run as root on the node that runs proxroll, for at most `timeout_minutes` (15).
# Exit code 0 lets the run continue, 75 asks to be run again for up to `retry_minutes` (30), and any other code
# pauses the run or fails that guest or machine. The timer skips the work of a failed `before` instead of
# pausing. See `docs/hooks.md`.
# (mapping to settings of its own)
#hooks: {}

# Exporters that provide metrics to Prometheus (`node`, `process`, `blackbox`), installed at the end of a run
# and kept up to date like other packages. `node: {on: [nas, 110, pve1], listen: 192.0.2.0/24}` lists entries of
# `machines`, VMIDs of guests that are patched, and nodes. `listen` is the address to listen on, or a network in
# which each machine uses its own address; by default an exporter listens on all addresses. See
# `docs/extras.md`.
# (mapping to settings of its own)
#exporters: {}

# The Prometheus server, such as `http://192.0.2.9:9090`, to check that it can reach the exporters. If it
# requires authentication, write `{server: ADDRESS, token: {file: PATH}}`, or
# `login: {user: NAME, password: {file: PATH}}`; add `ca_file` if its certificate comes from your own CA.
# (a value in one of several formats)
#prometheus: none

# Your Alertmanager, such as `http://192.0.2.9:9093`. A run then silences the alerts of each node, guest and
# machine while it disrupts it. In the long form, `{server: ADDRESS, wait_for: [CephHealthError]}`, no node is
# patched while one of those alerts fires; `silences` replaces the default matchers, and `token`, `login` and
# `ca_file` work as they do for `prometheus`. See `docs/monitoring.md`.
# (a value in one of several formats)
#alertmanager: none

# The notification targets, each under a name that you choose: email, Discord, ntfy, Gotify, Telegram or any
# webhook. `proxroll notify test` sends a test notification to all of them. See `docs/notifications.md` for the
# settings of each kind. By default root gets an email a day before the timer starts a run, before the node that
# runs proxroll reboots, when a run pauses, fails or cannot start, and at the end of every run that had
# something to do; Proxmox VE forwards it to its own notification targets. A routine night sends nothing.
# `receivers: {}` disables all notifications.
# (mapping to a value in one of several formats)
#receivers: {root: {kind: mail, severity: info, about: [planned, own-reboot, paused, drained, failed, blocked, result, not-back], to: [root]}}

# Send the plan of a run a day before `proxroll.timer` starts it, if there is anything to do.
# (true or false)
#announce_runs: true

# The URL of the Proxmox VE web interface, used for links in notifications and alerts, such as
# `https://pve.example.org:8006`. `auto` is the address of the node proxroll runs on, with port 8006. The web UI
# (`proxroll web on`) uses the same host name.
# (text)
#web_address: auto

# What is installed. `full`: everything, as with `apt-get dist-upgrade`. `security`: only updates that come from
# a security repository or from Proxmox, or whose changelog names a CVE, with their dependencies and the
# packages in `upgrade_also`. Plans and reports say what was skipped. `none`: nothing, to reboot only.
# (one of full, security, none)
#upgrade: full

# Packages that `upgrade: security` installs from any repository, such as `docker-*`. Use it for a vendor that
# has no separate security repository and names no CVEs in its changelogs.
# (list of texts)
#upgrade_also: []

# When a node reboots. `when-needed`: if the upgrade only takes effect with a reboot, or one is already due.
# `always`: after every upgrade. `never`: not at all; the report says which reboots are due.
# `proxroll run --reboot-only` reboots every node once, except those with their own `never` under `nodes`, and
# installs nothing. This key reaches no guest or other machine: those have `reboot` in their own entries.
# (one of when-needed, always, never)
#reboot: when-needed

# Who is restarted only because a security fix is installed but not in use. `guests`: the guests and other
# machines that proxroll patches, and a guest with a snapshot or backup for any other update too. `all`: nodes
# too. `none`: nobody, unless you run `proxroll run --reboot-only`. This setting enrols no machine, and
# `reboot: never` takes precedence. A fix that waits for the next restart is reported by the run that installs
# it, and stays visible in `proxroll updates`.
# (one of none, guests, all)
#restart_for_fixes: guests

# How nodes reboot. `normal`: through firmware and boot loader. `soft`: restart only userspace and keep the
# kernel running, if that is enough, such as after a libc6 update (Proxmox VE 9). `quick`: start the new kernel
# directly from the running one (kexec). Both skip the firmware, which can save minutes. `auto`: use the fastest
# method that is safe for the node. Guests leave the node as for any reboot. If the faster method is not
# sufficient or may not work, the node reboots normally, and the plan says why.
# (one of normal, auto, soft, quick)
#reboot_by: normal

# When a node is emptied. `auto`: before its upgrade, if it will reboot or the packages are known to disturb
# running guests. `always`: before every upgrade. `when-rebooting`: only right before a reboot. Guests with
# `shutdown` keep running until right before the reboot, except with `always`.
# (one of auto, always, when-rebooting)
#drain: auto

# How much memory a VM needs on the node that it migrates to. `configured`: its full size, unless it has a lower
# `balloon` value. `used`: its current usage plus 25 %, for clusters that overcommit memory. A node can then run
# out of memory if its VMs grow during the run.
# (one of configured, used)
#vm_memory: configured

# Move guests back to their node when it is healthy again. HA guests go back according to their HA rules; if
# failback is switched off, proxroll moves them back.
# (true or false)
#return_guests: true

# How a node boots a new kernel for the first time. `boot`: as with any reboot. `try`: for one boot only, so
# that a power cycle brings back the old kernel; it becomes the default once the node is healthy. If the boot
# loader of a node does not support this, the node boots normally and `proxroll check` warns. `try-new-series`:
# like `try` for the first kernel of a new series, if the boot loader supports it, and otherwise like `boot`.
# `try-or-block`: like `try`, but the run does not start if a node lacks that support. A pinned kernel stays
# pinned.
# (one of boot, try-new-series, try, try-or-block)
#new_kernel: try-new-series

# How many days the timer stays on the old kernel series when Proxmox makes a new one the default, counted from
# when proxroll first sees it. The old series still gets its updates. A run that you start changes the series at
# once, and so does a plan with that change that you approve. With 0, the timer does not wait.
# (whole number, 0 or more)
#new_kernel_series_days: 60

# The node that takes each new kernel first, or `none`. The other nodes take that same version once it has run
# there for `lead_days`, and get all other updates meanwhile. Choose a node with real guests and typical
# hardware. `proxroll run --now` does not wait.
# (text)
#lead_node: none

# How many days `lead_node` must run a kernel without a crash and without getting worse. With a weekly timer, up
# to 6 means that the other nodes follow in the next run.
# (whole number, 1 to 90)
#lead_days: 5

# Which plans the timer may run. `any-plan`: whatever is pending. `approved-plans`: only the versions and
# disruptions of the plan that was approved with `proxroll approve`. Newer versions wait for the next plan,
# unless `on_repository_change` is `continue`. Further work on a guest or another machine waits too. So does the
# reboot of a node that would interrupt a further guest. If a further node would be patched or rebooted, or a
# hook has changed, nothing starts and you are notified.
# (one of any-plan, approved-plans)
#timer: any-plan

# Whether the run pauses after the first node, so that you can inspect it before the others are patched.
# `continue`: do not pause. `wait`: always pause. `wait-for-new-kernel`: pause after the first node that has
# booted a new kernel. Continue with `proxroll resume`.
# (one of continue, wait, wait-for-new-kernel)
#after_first_node: continue

# What to do when a node logs a new kernel fault after its reboot, such as an oops, a lockup, an I/O error or a
# hung adapter: `pause` the run so that you can investigate, or `warn` and continue.
# (one of pause, warn)
#kernel_errors: pause

# What to do when a repository has changed since the plan was made, so that a node would get different packages:
# `pause` and show the difference, or `continue` with the new ones and log them. With `pause`, a run that was
# approved for the timer keeps to the approved versions instead of pausing.
# (one of pause, continue)
#on_repository_change: pause

# Packages that an upgrade may remove, such as `libfoo*`. Any other removal stops the run, except for old
# kernels and for a library whose successor the same upgrade installs, such as `libzfs6linux` with
# `libzfs7linux`. Packages that a node needs are never removed, even if they are listed here.
# (list of texts)
#allow_removals: []

# When to run `dpkg --configure -a` on a machine with an interrupted dpkg. `own`: only if an upgrade by the
# current run was interrupted. `always`: no matter who started the interrupted operation. `never`: leave the
# repair to you.
# (one of own, always, never)
#repair_dpkg: own

# What to delete after a node was patched. `kernels`: old kernels, so that they do not fill `/boot`, and
# downloaded packages that no rollback needs. `autoclean`: only downloaded packages that are no longer in any
# repository. `autoremove`: both of these, and all packages that are no longer needed. The running kernel, the
# next one to boot and the previous one are always kept, and so are packages that you installed yourself or that
# are in use. Guests and other machines follow `guests.clean_up`, unless this is `none`.
# (one of none, kernels, autoclean, autoremove)
#clean_up: kernels

# What to do with unattended-upgrades if it also installs packages on a machine: `leave` it in place, which the
# plan points out, or `remove` the package from nodes, guests and machines when they are patched.
# (one of leave, remove)
#unattended_upgrades: leave

# In a two-node cluster without a quorum device, allow a node to reboot even though the other node loses quorum
# during that time (`/etc/pve` is read-only, and no guest can be started). Not possible with HA resources.
# (true or false)
#accept_quorum_loss: false

# Stop ProxLB during the run, and start it again at the end. If this is false, proxroll refuses to start a run
# while ProxLB is running, because both would move guests at the same time.
# (true or false)
#deactivate_proxlb: false

# Switch off automatic rebalancing of the HA manager (`crs: ha-auto-rebalance` in datacenter.cfg, Proxmox VE
# 9.2) during the run, and restore it at the end. If this is false, proxroll refuses to start a run while
# rebalancing is enabled and HA is in use, because both would move guests at the same time.
# (true or false)
#deactivate_rebalance: false

# Ceph health codes that do not stop a run, such as `OSD_NEARFULL`, in addition to those that proxroll always
# treats as harmless. Codes of errors are allowed too. Whatever is listed, no OSD is stopped while another is
# down, placement groups are not clean, `nodown` or `noup` is set, or `ceph osd ok-to-stop` refuses.
# (list of texts)
#harmless_ceph_checks: []

# Storage systems whose redundancy proxroll neither checks before a reboot nor waits for afterwards: `drbd`,
# `multipath`, `glusterfs` or `nvme`. A node can then reboot while it holds the only up-to-date copy of a disk.
# (list of texts)
#unchecked_storage: []

# A node on which one of these files exists is not patched. The text in the file is shown as the reason.
# (list of texts)
#hold_paths: [/etc/proxroll/hold]

# The ssh user on the other nodes. Any user other than root runs all commands with sudo and is as powerful as
# root; `proxroll config sudoers` prints the rule that it needs.
# (text)
#ssh_user: root

# The port on which sshd listens on the other nodes. proxroll does not read root's ssh configuration.
# (whole number, 1 to 65535)
#ssh_port: 22

# Private keys for ssh. If empty: root's own keys, which Proxmox VE uses as well (`/root/.ssh/id_rsa`,
# `/root/.ssh/id_ed25519`).
# (list of texts)
#ssh_keys: []

# The number of past runs to keep in `/var/lib/proxroll/runs`; the oldest are deleted first. Each named schedule
# counts separately, and its last success is always kept. Scheduled runs with nothing to do also count
# separately.
# (whole number, 1 or more)
#keep_runs: 200

# How long a run is kept, in days, even if there are fewer than `keep_runs`. The latest is always kept.
# (whole number, 1 or more)
#keep_days: 730

# Metrics for Prometheus; see `docs/metrics.md` for the list.
#metrics:

#   The folder of node_exporter's textfile collector. `proxroll metrics --textfile` writes `proxroll.prom`
#   there. Runs and refreshes write it only if it exists or this key is set. The folder must exist.
#   (text)
#  textfile_folder: /var/lib/prometheus/node-exporter

#   Also inspect running guests that proxroll does not patch (VMs through their guest agent), and report their
#   pending updates and unplanned restarts.
#   (true or false)
#  all_guests: false

# Limits and thresholds.
#limits:

#   The maximum usage of the root file system, in percent. A machine that is above it is not patched.
#   (whole number, 1 to 100)
#  root_used_percent: 90

#   Free space needed in `/boot` and on the EFI partition for a new kernel, in MiB.
#   (whole number, 0 or more)
#  boot_free_mib: 200

#   Free space that the storage under a guest must have in addition to its upgrade, in MiB. Otherwise the guest
#   is not patched. 0 turns the check off.
#   (whole number, 0 or more)
#  pool_free_mib: 1024

#   The percentage of memory that must stay free on a node when guests migrate to it.
#   (whole number, 0 to 90)
#  memory_reserve_percent: 10

#   The maximum total size of the local disks that `migrate-with-disks` copies for one guest, in GiB.
#   (whole number, 1 or more)
#  copied_disks_gib: 100

#   A replica that is older than this many minutes is synced before its guest migrates to it. If its replication
#   job is failing, the guest cannot migrate there.
#   (whole number, 1 or more)
#  replica_age_minutes: 60

#   How far the clocks of two nodes may differ, in milliseconds. The HA manager complains about 2 s or more.
#   (whole number, 100 or more)
#  clock_offset_ms: 2000

#   How many nodes may be skipped because they could not be emptied, before a run that you have started pauses.
#   The timer goes on in any case. A node that is half patched or does not come back always pauses the run.
#   (whole number, 0 or more)
#  failed_nodes: 0

#   How many guests are patched at the same time. The run starts with one guest and doubles the number as they
#   succeed. With `auto` it ends at 4. For unrelated containers with an automatic rollback it ends at 8, and
#   those that are only being watched do not count. VMs always restart one at a time.
#   (a value in one of several formats)
#  guests_at_once: auto

#   The maximum number of guests that migrate off a node, or back to it, at once. The total, including HA
#   migrations, never exceeds `max_workers` in datacenter.cfg.
#   (whole number, 1 to 16)
#  moves_at_once: 2

#   The maximum number of guests that migrate to one node at once, including HA migrations. `max_workers`
#   applies here too.
#   (whole number, 1 to 16)
#  moves_per_target: 2

#   How many more guests may leave or return at once if they send no data: shutdowns, and containers on shared
#   storage. Unless this is 0, shutdowns may also use as many workers as Proxmox VE does before a reboot.
#   `max_workers` applies here too. If you set `moves_at_once` or `moves_per_target`, the default is 0.
#   (whole number, 0 to 16)
#  extra_moves: 2

# How long a step may take before it counts as failed.
#deadlines:

#   Timeout for `apt-get update`, in minutes.
#   (whole number, 1 to 1440)
#  refresh: 10

#   Timeout for downloading packages, in minutes.
#   (whole number, 1 to 1440)
#  fetch: 60

#   Timeout for the HA manager to put a node into maintenance mode, or take it out, in minutes.
#   (whole number, 1 to 1440)
#  maintenance: 10

#   Timeout for moving all guests off a node; also the longest wait for a backup, another task or Ceph
#   rebalancing that delays a node or a scheduled run, in minutes.
#   (whole number, 1 to 1440)
#  drain: 120

#   Timeout for moving, stopping or starting one guest (extended to at least 50 s per GB of memory, and likewise
#   for its disks), in minutes.
#   (whole number, 1 to 1440)
#  guest: 30

#   Timeout for `apt-get dist-upgrade`, in minutes.
#   (whole number, 1 to 1440)
#  upgrade: 120

#   Time for which an application's updater or an `update` command may be idle before it is stopped. One that
#   keeps working gets twelve times that, in minutes.
#   (whole number, 1 to 1440)
#  update: 20

#   Timeout for a node to reboot and respond again, in minutes.
#   (whole number, 1 to 1440)
#  reboot: 30

#   Time after which a run does not begin work on another node (pauses are not counted), in minutes.
#   (whole number, 1 to 43200)
#  run: 1440

#   Timeout for a node to become healthy after booting (cluster, services, storage, HA and Ceph; starting its
#   guests is not counted), and for a patched guest or machine to start its services, in minutes.
#   (whole number, 1 to 1440)
#  rejoin: 20

# How many times a step is tried before it counts as failed. Before each retry, proxroll checks whether the step
# already took effect. Retries are logged.
#attempts:

#   Attempts for `apt-get update`.
#   (whole number, 1 to 20)
#  refresh: 3

#   Attempts for downloading packages.
#   (whole number, 1 to 20)
#  fetch: 3

#   Attempts to migrate a guest off its node (with a different target each time, if possible), and to
#   live-migrate it back.
#   (whole number, 1 to 20)
#  guest: 2

#   Attempts for `apt-get dist-upgrade` while dpkg is locked; any other failure is not retried automatically.
#   (whole number, 1 to 20)
#  upgrade: 3

#   Attempts for the reboot command, if the node did not reboot.
#   (whole number, 1 to 20)
#  reboot: 3

#   Number of attempts for all other steps, which are safe to repeat.
#   (whole number, 1 to 20)
#  other: 3
