/** The words of proxroll's own messages and parsers, and the field names of its model. `npm run bundle-words` generates this file. */

export const sourceWords: string = `
/-----begin /-----end /-pve /-truncated /.cache /.exec /.pxarexclude /.test //p /_npx /active-operations /admin/datastore
/admin/gc /admin/prune /admin/sync /admin/verify /api /api/auth/login /api/login /api/s /api/self/sites /api/system/reboot /api/v2
/bin /bin/sh /boot /boot/efi /boot/firmware /boot/grub /boot/grub/grub.cfg /boot/grub/grubenv /boot/initrd.img /boot/vmlinu
/boot/vmlinuz /bot /by-uuid /canary /ceph /ceph-daemon /certificate.pem /class /cluster /cluster/backup /cluster/config/qdevice
/cluster/firewall/ipset /cluster/ha/resources /cluster/ha/status/manager_status /cluster/options /cluster/resources /cluster/tasks
/comm /containers/cache /containers/storage /containers/storage/db.sql /containers/storage/libpod /content /dev /dev/disk/by-id
/dev/disk/by-id/dm-uuid-mpath /dev/disk/by-label /dev/disk/by-partlabel /dev/disk/by-partuuid /dev/disk/by-uuid /dev/hwrng
/dev/null /dev/stdin /devices/virtual /dists /dm/name /doing.json /drain /dump /etc /etc/aliases.db /etc/apache2
/etc/apk/repositories /etc/apk/world /etc/apt /etc/apt/apt.conf.d /etc/apt/keyrings /etc/apt/mirrors /etc/apt/preferences.d
/etc/apt/sources.list /etc/apt/sources.list.d /etc/apt/sources.list.d/00 /etc/apt/sources.list.d/pve-enterprise.sources
/etc/apt/trusted.gpg /etc/apt/trusted.gpg.d /etc/caddy /etc/corosync/corosync.conf /etc/cron /etc/crontab /etc/default
/etc/default/grub /etc/fstab /etc/hosts /etc/init.d /etc/kernel/cmdline /etc/kernel/proxmox-boot-pin
/etc/kernel/proxmox-boot-uuids /etc/kernel/proxroll-pin /etc/lighttpd /etc/localtime /etc/mail
/etc/needrestart/conf.d/proxroll.conf /etc/network/interfaces /etc/network/interfaces.d /etc/network/interfaces.d/sdn
/etc/network/interfaces.new /etc/nginx /etc/os-release /etc/php/8.2 /etc/php/8.4 /etc/pki /etc/postfix /etc/proxpatch/config.yaml
/etc/proxpatch/proxpatch.yaml /etc/proxroll /etc/proxroll/config.yaml /etc/proxroll/hold /etc/proxroll/maintenance /etc/pve
/etc/pve/.members /etc/pve/.rrd /etc/pve/.version /etc/pve/.vmlist /etc/pve/ceph.conf /etc/pve/corosync.conf
/etc/pve/datacenter.cfg /etc/pve/firewall /etc/pve/ha /etc/pve/ha/manager_status /etc/pve/ha/resources.cfg /etc/pve/local
/etc/pve/nodes /etc/pve/priv/lock /etc/pve/priv/lock/proxroll /etc/pve/priv/proxroll-holder.json /etc/pve/priv/proxroll-restore
/etc/pve/proxroll-rejections.json /etc/pve/user.cfg /etc/resolv.conf /etc/runlevels/boot /etc/runlevels/default
/etc/runlevels/sysinit /etc/ssh/ssh_known_hosts /etc/subscription /etc/supervisor /etc/sysctl.conf /etc/sysctl.conf.dpkg-bak
/etc/sysctl.d /etc/sysctl.d/99-local.conf /etc/systemd/network /etc/systemd/system /etc/systemd/system/sockets.target.wants
/etc/vzdump.conf /etc/yum.repos.d /feature /g /gm /ha-on /has /home /i.exec /i.test /ib_logfile /io.containerd.metadata.v1.bolt
/io.containerd.snapshotter.v1.overlayfs/metadata.db /issue /journal.jsonl /key.pem /kills.json /late-damage.json /lib/modules
/lib/systemd/system /log /lost-journal /lrm_status /lxc /main /maintenance-off /message /metrics /migrate
/mnt/data/proxroll-update /mnt/pve /mnt/saved /nginx /nginx/certificates /nodes /nodes/localhost/apt/versions /nonexistent
/nowayout /nvme /open /opt /opt/app /org/freedesktop/systemd1/unit/proxroll_2etimer /p /passed /pg_wal /plan /proc /proc/0
/proc/1/stat /proc/cpuinfo /proc/drbd /proc/mdstat /proc/meminfo /proc/modules /proc/mounts /proc/net/arp /proc/net/rpc/nfsd
/proc/net/unix /proc/self /proc/self/fd/3 /proc/self/fd/4 /proc/self/mounts /proc/self/ns/pid /proc/spl/kstat/zfs/arcstats
/proc/sys/kernel/bootloader_type /proc/sys/kernel/kexec_load_disabled /proc/sys/kernel/panic /proc/sys/kernel/random/boot_id
/proc/uptime /prove /proxroll-maintenance.conf /proxy/network /qemu /qemu-server /reboot /recipe /reject /restart /resume-attempt
/return /root /root/.ssh/id_ed25519 /root/.ssh/id_rsa /root/.ssh/known_hosts /rootfs /run /run/openrc /run/openrc/started
/run/openrc/starting /run/proxroll-apt /run/proxroll-hook /run/qemu-server /run/reboot-required /run/reboot-required.pkgs
/run/systemd/shutdown/scheduled /run/systemd/system /run/user /s /sbin /sbin/init /security /snap /srv /ssh_known_hosts
/status/datastore-usage /storage /sys /sys/block/sd /sys/bus/pci/devices/0000 /sys/class/net /sys/class/watchdog/watchdog0
/sys/dev/block /sys/devices/virtual/nvme-fabrics/ctl /sys/firmware/efi/efivars /sys/kernel/kexec_loaded
/sys/kernel/security/lockdown /sys/module /sys/module/nvidia/version /systemd/system /tasks /tmp /tmp/proxroll-apt-trial.xxxxxxxx
/tokens /unconfirmed /upgrade /upload /usr /usr/bin /usr/bin/midclt /usr/bin/node /usr/bin/pmgconfig /usr/bin/proxroll
/usr/bin/pveversion /usr/bin/unattended-upgrade /usr/bin/update /usr/lib/modules /usr/lib/sysimage /usr/lib/systemd/system
/usr/lib/sysusers.d/proxroll.conf /usr/local /usr/local/bin /usr/local/bin/proxroll /usr/local/lib/python3.11
/usr/local/lib/python3.11/dist-packages /usr/local/lib/systemd/network /usr/local/sbin /usr/sbin /usr/sbin/omv-salt
/usr/sbin/proxmox-backup-manager /usr/sbin/qemu-ga /usr/sbin/sendmail /usr/share/bash-completion/completions/proxroll
/usr/share/distro-info /usr/share/doc/proxroll/examples/config.yaml /usr/share/doc/proxroll/examples/household.yaml
/usr/share/javascript/proxmox-widget-toolkit/proxmoxlib.js /usr/share/keyrings/proxmox-archive-keyring.gpg /usr/share/kvm
/usr/share/man/man5/proxroll-config.5.gz /usr/share/man/man8/proxroll.8.gz /usr/share/perl5/pve/storage/custom /usr/share/proxroll
/usr/share/proxroll/schemas /usr/share/proxroll/update /usr/share/pve-docs/proxroll.html
/usr/share/pve-manager/js/pvemanagerlib.js /usr/share/zoneinfo /usr/share/zsh/vendor-completions/_proxroll /v1/health /var
/var/backups/apt-sources /var/cache /var/cache/apt /var/cache/apt/archives /var/cache/apt/proxroll-changelog.xxxxxx /var/lib
/var/lib/apt /var/lib/apt/lists /var/lib/apt/lists/partial /var/lib/apt/periodic /var/lib/colord /var/lib/command-not-found
/var/lib/containerd /var/lib/dkms /var/lib/dnf /var/lib/docker /var/lib/docker/buildkit /var/lib/docker/network
/var/lib/docker/volumes/metadata.db /var/lib/dpkg /var/lib/dpkg/info /var/lib/dpkg/status /var/lib/dpkg/updates /var/lib/fail2ban
/var/lib/fwupd /var/lib/glusterd/vols /var/lib/lastlog /var/lib/lxc /var/lib/lxc/new_vmid/rootfs /var/lib/nfs
/var/lib/openmediavault/dirtymodules.json /var/lib/packagekit /var/lib/postfix /var/lib/prometheus/node-exporter /var/lib/proxroll
/var/lib/proxroll-update /var/lib/proxroll/certificates /var/lib/proxroll/runs /var/lib/proxroll/runs/run/upgrade-node.log
/var/lib/proxroll/update-trials.json /var/lib/pve-cluster /var/lib/rpm /var/lib/sss /var/lib/ucf/hashfile /var/lib/vnstat
/var/lib/vz /var/lib/vz/snippets /var/lib/wtmpdb /var/lock/pve-manager/pve-migrate /var/log /var/log/dpkg.log /var/log/messages
/var/log/pve/tasks /var/log/pve/tasks/active /var/log/pve/tasks/index /var/log/pve/tasks/index.1 /var/log/vzdump
/var/run/qemu-server /var/spool/cron/crontabs /var/tmp /version /vmlinuz /wait /wal /wiredtigerlog a a-z a-za-z a-za-z0-9 a-zd
a2enconf a2enmod abandon abandoned able abort aborted about above abrupt absence absent accept accept_quorum_loss acceptable
accepted accepting accepts access according account accuracysec acquire across act action actions activate activating activation
active active+clean activeentertimestamp activestate actual actually add added added-hook added-steps added-work addext adding
addition addr address addresses adds admin administrator admission admit admit-guests admitted adopt adopted adoption advance
advanced advice advises advisories affect affected affinity after after-context after-cut after-nodes after-service
after-web-server after_first_node afterwards again against age age-unknown agent agent-device ago agree ahead ahosts ahsvxe alarm
alert alertmanager alertmanager.ca_file alertmanager.login alertmanager.silences alertmanager.token alertmanager.wait_for
alertname alerts all all-except alloc allow allow-downgrades allow-insecure allow-releaseinfo-change allow_removals allowed-nodes
allows allowunauthenticated almost alone alongside alpine already already-rolled-back already-there alrm also alter alternative
although always ambiguous amd amd-sev amd64 amd64-microcode among amount amp an ana and anew announce announced announces another
ansi_colors_disabled answer answered answering answers any any-plan anything anyway aof apache apart api api.err.devicebusy
api.err.loginrequired api.err.nopermission api.err.nositecontext api.err.ubic2fatokenrequired apk apk-pins apk-policy apk-refresh
apk-times apk-upgrade appear appeared appears application applications applied applies apply applychanges applying approval
approve approved approved-plans approved.json apt apt-cache apt-config apt-daily-upgrade.timer apt-dates apt-get apt-holds
apt-mark apt-pins apt-policy apt-status apt.conf apt_config arch architecture archive archive-space archive_prefix archives are
args argument arguments argv arm arm-ha arm-wake-timer around array arrive arrived as aside ask asked asked-by askedatms asks
assert assign assistant assume-yes assumeno async at at-once at-work atms attached attempt attempts attention attributes audit
auth auth_insecure auth_insecure_client_key_type auth_insecure_global_id_reclaim auth_insecure_global_id_reclaim_allowed
auth_insecure_keys_allowed auth_insecure_keys_creatable auth_insecure_rotating_service_key_type auth_insecure_service_key_type
auth_insecure_service_tickets authentication authority authoritykeyidentifier authorized_keys auto auto-generated auto-rebalance
auto-restart auto-submitted autoclean autofs automatic automatically automount autoremove autostart autostart-off autostart-on
avail available avoid avoids await awaiting-start awaitingrestart awake away awk b back backed background backing backports backup
backup-server backups backups.newest bacula bacula-director bad balancer balancer-off balancer-on balancer.failed balancers
balloon base base-files base-time base64 based baseline baseos bash basic basicconstraints batch be bearer became because become
becomes been before before-debian before-node before-nodes began begin begin-disruption begin-guest-rollback begin-rollback
beginning begins begun behind being belong belongs below beside besides best between beyond-rollback bin binaries binary bind
bind-mount bios bits blk block block-size blocked blocker blocking-ha-resources blocks bluefs_spillover bluestore_bluefs_oversized
bluestore_disk_size_mismatch bluestore_free_fragmentation bluestore_legacy_statfs bluestore_no_compression
bluestore_no_per_pg_omap bluestore_no_per_pool_omap bluestore_slow_op_alert bmessage bold bolt boltdb bond bookmark bookmarks
bookworm boolean boot boot-facts boot-loader boot-partitions boot-space bootable bootable.known bootable.value bootablekernels
bootablekernelsquery bootctl booted bootid booting bootloader bootloaderquery boots bootshares bootstrap borrowed both boundary
boundby bpo bpo12 break breaks brick bricks bridge bridges briefly bring bringing brings broader broke broken broken-repository
brokenrepositories bs btime btrfs btrfs-complete btrfs-error-free bug build buildkernelfacts buildrestoreoptions builds built
built-in bullseye bundle bus busctl buster busy but by by-repository byte byte-order bytes c c.utf-8 c_min ca cabling cacert cache
cakey calendar calendarrejectederror call call-off-maintenance called calm came can canaries canary canary.failed canary.not-tried
cancel cancel-operation cancellation cancelled cancelrequestederror candidate cannot capacity capture-output card carried carries
carry case cat catch catches cause causes cd cdrom centos ceph ceph-base ceph-common ceph-daemon ceph-mgr.target ceph-osd
ceph-quincy ceph-reef ceph-restart ceph.done ceph.restart cephfs cert certain certificate certificate.failed certificates cgroup
change change.made change.reverted changed changed-detail changelog changelog.debian.gz changelog.gz changelogs changes changing
chapter character characters chat_id check check.blocked checked checking checklist checks checksum chgrp child child_process
chmod choice choose chooses chosen chown chrony chronyc cicustom cifs clean clean-up clean-up.failed clean_up cleaned cleaning
cleanly clear clear-groups cleared clears clevis client client-authentication client-timeout clients clients-since-snapshot
clipboard clock clocks clocksynchronised clone clones close closed closes closing cloud-init cluster cluster-hold cluster-network
cluster.fw cluster.held cluster.unready cluster_name clusters cmd cmdline cmp cn cntrltype coalesce code codename codes collation
collect collection collector.textfile.directory color column com.docker.compose.oneoff com.docker.compose.project.config_files
com.docker.compose.project.working_dir combine come comes comm command command-failed command-line command-only commandfailederror
commandranges commands commandtimeoutsms.file commas common community community-script community-scripts compare compared compares
compareversions comparing complete complete-handover completed completes completion completions component components compose
compress concat conditiontimestamp conf config config-files config-names config.image config.yaml config_version configs
configuration configure configured configuredlinks configuredname configuring confirm confirmed confirming conflict conflicting
conflicts connect connect-timeout connected connecting connection connections consider considers console consoles const
consumers-stopped cont contact contain container containers contains content content-dirs content-disposition content-type
continue continues contradicts contrib control controller convenient convert copied copies copy copy-web-certificate copy.checked
copy.kept copy.unusable copy_extensions copying cores corosync corosync-cfgtool corosync-config corosync-link corosync-qdevice
corosync-qnetd corosync-quorumtool corosync.conf corosynclinks correct correctly corrupt cost costly could count counted counters
counting counts cover covers cp cpu cpus cputype crash crashed crashes crashing create created created-by creates createtxg
createunparsableoutputerror creation credentials crit critical crm-command cron crs crypt-luks crypto cryptsetup cryptsetup-keys.d
crypttab csv ct ctime curl current currently custom cut cve cves cwd cyan cycle d d93fb3c9c24d451a97cea615ce59c00b da-f daemon
daemon-reload daemon.err daemon_old_version daemons daily damage damaged damaged-guest dashboard_debug data data-raw data-server
database databases datacenter datacenter.cfg datallowconn dataset datastore datastore.prune datastores datcollate datcollversion
date dates datname day days db db3 dbus dbus-broker dc dcf dd deactivate_proxlb deactivate_rebalance deactivating dead_hosts
deadline deadlines.drain deadlines.guest deadlines.reboot deadlines.rejoin deadlines.run deadlines.update deb deb-src deb12
debconf-set-selections debian debian-archive-keyring debian-based debian_frontend debug debuglevel decide decide-again decided
decides decision decisions declared declined decrypt_keyctl deep default default-release defaults defined degraded degraded-pool
del delay delayed delete deleted deleted-runs.json deletes deleting delivered delnode delsnapshot demo deny departure depend
dependant dependants dependencies dependency depends deploy described describes description despite destroy destroyed destructive
detached detail details detected determine determined dev device device-roles device-stats devices devmgr df did die diff differ
differences different differing differs digest digitalsignature dim dir direct directly directory directory.cfg dirid dirname
disable disable-locks disable_excludes disabled disables disabling disagree disarm disarmed discard discarded discards
disconnected disconnects discord discovery discovery_portal disk disk-migration diskfullerror diskless disks diskuuids dismiss
dismissal dismissals.json dismissed disrupt disruption disrupts dist dist-upgrade distribution distro-info-data dists disturbed
dkms dl dm dmar dmesg dnf dnf-refresh dnf-streams dnf-upgrade dns do docker docker-compose docs documentation does doing domain
done doors doubt doubtful dovecot dovecot-core down down-with-dependants downgrade downgraded download download-only downloaded
downloading downloads downstream downtime dpkg dpkg-deb dpkg-dist dpkg-exec dpkg-query dracut drain drain-given-up drain.deadline
drain.no-target drain.refused drained draining drains drbd drbdsetup drhd drive driver drivers drop drop-backup drop-in
drop-snapshot dropinpaths dropped dropped-drain dropped-hook dry dry-run dsa duckdb due duke dumb dump duplicate durations during
dynamic e eacces each earlier earlier-run early earned ec ec_paramgen_curve ecdsa-sha2-nistp256 ecdsa-sha2-nistp384
ecdsa-sha2-nistp521 echo ed25519 edge edit edited ef efbig effect efi egg eight eiq eisdir either eject ejects elapse elapsed elif
else elsewhere emerg emergency emit emptied empty emptying en en-gb enable enabled enabled-runtime enabling encrypted encryption
end end-of-support ended ending ends enforcing enlarge enoent enotdir enough enrolled ensurepip enter entering enterprise entries
entry entrypoint env environ environment environments eof eol eol-lts eol-server epoch epochnum eq eqs equals err err-data
err-truncated error error-on errors es esac essential established estimate estimated estimates esxi etc ether etimes evacuate
evacuated evacuating eval even event events ever every everything evidence exactly example exceed exceeded exceeds except exclude
exclude-dir exclude-path excluded excludedpaths excludes excluding exclusion exe exec execcondition execmaincode
execmainstarttimestamp execmainstatus execstart executable execute executed executes executing exist exists exit exit_on_lock
exitcode exited expand expands expect expected expects expire expired expires explain export exporter exporter-flag
exporter_build_info exporters exposes exposure exposure.json ext4 extendedkeyusage extension extensions external extfile extra
extra-time extractconfig f f1 f3 f6 f77379a8490b408bbe5f6940505a777b fabrics fact facts fail failback failed failed-elsewhere
failed-kernel failed-later failed-service failed-starts failed-unchanged failed-units failedunits failing fails failsafe failure
failures fall fallback fallen falls false far faster fat fault faults fdb feature features fedora fell fell-back fence fenced
fencing fetch fetch.failed fetched fetching few fewer fewest fi field figures file file-server filename files files.has files.left
files.log files.pipe files.result filesystem filesystems filetoolargeerror fill filled fills filter find findgrubdefaultkernel
finding findings findmnt fine fingerprint finish finished finishes finishing fired firewall firing firmware
firmwaretimestampmonotonic first first-attempt first-node.done first-seen fit fits fix fix-broken fixed fixes fixing flag flags
flatmap flock flood folder folders follow follow-symlinks followed following follows followsup for forbidden forbids force
force-confdef force-confold force_efi_extra_removable forcibly foreground foreign foreign-snapshot foreign.unparsable foresee
foreseen forgets forgotten forky form-data form-string format former-machines.json formerr found found-done four fourth
fragmentpath free free-space freebytes freeze freezes fri friday from frozen fs fsck.fat fsfreeze-thaw fstab fstrim fstype
fsys-tarfile fu fulfilled full fully function further further-advice fuse fw g g-s garbage gate gateway gave gb ge generate
generated generates get get-property getchat getent gets getting ghost gi gib git give give-up give_up given gives giving gks
glibc global globoff gluster glusterfs go go-ahead go-w goal goes goes-on going gone gone.filter good got got-worse gotify gpg
grafana grant-web-access graphics greater green grep group groups groups.cfg grub grub-editenv grub-efi-amd64 grub-reboot grub2
grub_default grubdefault grubmenuquery grubsavedentryquery gt gu guard guard-off guard-on guard.failed guards guest guest-agent
guest-exec guest-exec-status guest-fsfreeze-status guest-identity-unsupported guest-left guest-locks guest-moved guest-moves
guest-policy guest-rollback guest-state guest-stopped guest-sync guest.arrived guest.leaving guest.locked guest.lost guest.stays
guest.unresponsive guestlisterror guestrollback guests guests-after guests-at-risk guests.canaries guests.patch guests.policy
guests.policy.all guests.probed guide.md gzip h h23 ha ha-auto-rebalance ha-away ha-handover ha-ignored ha-leaving ha-maintenance
ha-managed ha-manager ha-move ha-moved ha-off ha-on ha-option ha-request ha-returning ha-start ha-state ha-stop ha-stopped
ha-suspended ha.interrupted ha.moved had hademptyplan half half-installed halt hamigrate hand hand-over handing handler handling
handover handshake hang hangs haos happen happened happening happens hard hardware harmless harmless_ceph_checks has hasbooted
hasboottool hash hasrestarted hassos have he head header headers heading heading.replace headline heal healed healing heals health
health_err health_ok health_warn healthchecks healthy held held-foreign held-packages held-up help here hex hi hibernated
hibernation hidden high history hit hold hold_paths holder holds holdtexts home home-assistant-os homedir hook hook-result
hook.ended hook.failed hook.started hooks hookscript hookscripts hop host host-key host.silent hostconfig.restartpolicy.name
hostid hostkeyalias hostmemorybytes hostname hostpci hosts hosts-guests hostshell hour hours household.yaml how hp hrs hse http
http_code httprequesterror https hugepages hung hup i i386 i915 ib_redo ibd ice id id_ed25519 id_like id_net_name identified
identify identity idle if if-online if-possible iface ifs ifupdown2 ignore ignored ignores ignoresigpipe image images
images.filter implicit import important imported impossible in in-flight in-progress in-the-way in-use inactive
inactiveexittimestamp include include-system-site-packages includes incompatible incomplete inconsistent index index+1 indexes
indextargets indirect info information information_source informational ingrub ingrub.known ingrub.value ini init initramfs initrd
input input-data inrelease insecure inside inspect inspected inspection inst install installation installed installed.find
installed.includes installed.known installed.value installed_version installedpackagesquery installing installs installtime
instead instructions int intel intel-microcode intel-tdx intended interface interfaces interferes internal internet interpret
interrupt interrupted interruption interrupts into invalid inventory inventory.json investigate invocation_id invocationid io ip
ip6 ipmi ipv ipv4 ipv6 is is-active is-failed is-system-running is_login is_nested is_running isbookmark iscertain iscsi
iscsidirect isgrub iskernel isn isnode iso isolated isownreboot isrefreshfailure isroutine issue issued issuer issues it item
items iterations its itself j job job-failed job_name jobs jobs.cfg join joined journal journal_stream journalctl
journaldamagederror journaled journals json judged judging just jvm k k2 kb keep keep-all keep-back keep-downloaded-packages
keep-kernel keeping keeps keepsrunning kept kept-back kept-snapshot kernel kernel-core kernel-devel kernel-errors kernel-log
kernel-pin kernel-pinned kernel-series kernel-signed kernel-trial kernel.kexec_load_disabled kernel.panic kernel_errors
kernelerrors kernelpinage kernelpins kernelpins.known kernelpins.value kernelpinsquery kernelqueries kernels kernels.length
kernels.sort kexec kexec-tools key keyid keylocation keyout keyring keyrings keys keyscript keystatus keyusage kib kill killed
killer killmode kind kmgt kn know known known_hosts knownvalue knows kubernetes-drain kver kvm64 l label labels lack lacks lang
language languages large large_omap_objects larger largest last last-check last-copy last-start.json last-update lasted lasting
lasts late later later-run latest latestart latin-1 latin1 lc_all ldb le lead lead-node lead-nodes lead_days lead_node leads least
leave leaves leaving left left-out left-to-ha leftover leftovers legacy length less let lets level levels lib lib64
libapache2-mod-php8.2 libc6 libpod libraries librbd lifetime lift lifted lifting lifts lights like limit limited limits
limits.boot_free_mib limits.clock_offset_ms limits.copied_disks_gib limits.memory_reserve_percent limits.pool_free_mib
limits.replica_age_minutes limits.root_used_percent line line.trim lines lines.indexof lines.slice linger link linkaddresses
linked links linstor linux linux-headers linux-image linux-image-amd64 list list-backups list-boots list-jobs list-subsys
list-timers list-unit-files list-units list_leftovers listadminselectedkernels listed listen listening listlinesbelow lists
listsnapshot little live live-migrated live-migration live-migration-capable ll lladdr ln lname lo load loaded loader loader.value
loader.value.grub loader.value.kind loaderentrydefault loaderentryoneshot loaderfeatures loaders loadstate loan loan.returned
loan.taken loans local local-lvm local_network localhost localnet locate located lock lock-before-boot lock.lost lockdown locked
locked-out locks lockwait log log-read logfiles logged logger logging logicalreferenced login loginctl logins loglevelmax logout
logs lone long long-term longer longest longoffset look looks loop loopback lose loses loses-quorum lost lost-after-command
lost-race lost-start lost_agent_lock lower lower_up lowered lrm lrm-blocked lrm_status ls lsae lsblk lse lstart lsxe lt lu luks
luksdump lvcreate lvextend lvm lvmconfig lvmthin lvremove lvs lxc lxc-attach lxc-cgroup lxc-pve lxc-stop lxc.cgroup lxc.cgroup2
lxc.cgroup2.devices.allow lxc.mount.entry m m.test mac machine machine-hold machine-version machines machines.json
machines.name.host made madison mail mail-from mail-rcpt mailerror main mainpid maintainer maintainers maintenance
maintenance-mode maintenance-off maintenance-on maintenance.deadline major majority make makecache makes makestep making man
manage managed management manager manager_status managers manages manual manual-restart manually manualnode many
many_objects_per_pg map mapped-resource-info mapped-resources mapping mappings maps mariadb mariadb-server mark mark-auto
mark-decided marked marks masked master match matchall matched matches matching matters max max-protected-backups max-time max_mds
max_workers maxdepth maximum maxmemorybytes maxtlscertduration may may-restart mayhaveendedearlier mb md5 md5sum md5sums mdb mdd
mds mds_cache_oversized mds_client_recall mds_client_recall_many mds_trim mean means meant meantime meanwhile media meet meets
memavailable member members membership memory memory_reserve_percent memorybytes memtotal menu merge mergedconfig mergerfs mess
message message_id messages meta metadata metadataprofile method metrics metrics.json mgr mgr_down mgr_module_dependency
mgr_module_error mib microcode mid-move middle might migrate migrate-or-shutdown migrate-with-disks migrated migrates migrating
migration migrations milliseconds min min_mon_release min_size mindepth minor mins minute minutes mirror mirrors misplaced miss
missed missing missing.has missingfacterror missingimages mistaken mistyped mkdir mkfifo mktemp mmin mode model models modify
modularitylabel module modules modules-3.11.txt modules.order moment mon mon_clock_skew mon_disk_big mon_disk_low mon_down
mon_msgr2_not_enabled monday monitor monitoring monitors month more most mount mount-status mounted mountpoints mounts
mounts.flatmap mounts.length move move-guests moved moves moving mp ms much multipart multipath multipathd multiverse must muted
mv my n n1 naccept name name-server name.key named namei namely nameopt names namescves narrowed-hook nas nconnection ne nearly
necessary need needed needed_kib neededdevices needless needrestart needrestart-ver needs needs-operator needs-repair
needs-restart needsrestart negative neighbour neither nesting net net_id net_setup_link netstat network networkprobeerror networks
never never-include-phased-updates neverautoremove new new-kernel new_kernel new_kernel_series_days new_vmid newer newer-snapshots
newerct newermt newest newest-on-zfs newkey newly next next-boot next-run next-schedule next_entry nextelapseusecrealtime nf nfc
nfs nfs-ganesha nfs-kernel-server nfs-utils nginx nhost no no-active-run no-all-versions no-answer no-block no-checks
no-group-separator no-header no-install-recommends no-keyring no-legend no-match no-options no-pager no-quorum no-refresh
no-release-info no-remove no-return no-save no-space no-subscription no-trial no-wildcards-match-slash no_header no_pubkey
no_sigdump no_signame no_version noauto noautoscale nobackfill nobest nobody nocanonicalize node node-affinity node-driver
node-health node-id node-maintenance node-rollback node.done node.drained node.js node.kernel-error node_modules nodeep-scrub
nodeid nodejs nodelist nodes nodes.node.patch nodes.node.reboot nodes.node.ssh_port nodev nodown noerror nofail nofailback
nofsroot nogroup noheadings noin non-default non-free non-free-firmware non-loopback none nonemptylines noninteractive noout
noproxy nor norebalance norecover normal normally noscrub nosnaptrim nosuffix nosuid nosymfollow not not-after not-allowed-nodes
not-approved not-back not-drained not-due not-enabled not-enrolled not-excluded not-found not-here not-installed not-mounted
not-now not-own not-quorate not-ready not-redundant not-started not-undone not-yet note notes notes-template nothing nothing-to-do
nothing-to-report notice notieragent notification notifications notify notime notimp notmounted noup nouveau now npm npm.ca_file
npm.certificate npm.container npm.host npm.login npm.port npx nqn.2014-08.org.nvmexpress.discovery nr nrestarts ns ntfy
ntpsynchronized nul null number numbered numeric nuser-agent nvidia nvidia-vgpu nvme nvmeof nxdomain o o+rx o0 obey object
object_misplaced object_unfound observation observed obstacle obstacles occur occurrence octopus od odd of off off-during-runs
off-node offer offered offers official offline offline-migration offset often ok ok-to-stop old old-code old-kernel
old_crush_straw_calc_version old_crush_tunables older oldest oldstable omit omv omv-rpc omv-salt on on-active on-demand on-failure
on-link on_repository_change onbehalfof onboot oncalendar once one one-time ones online only only-older only-upgrade onto oom open
open-problem opened openldap openmediavault opens openssh-client openssh-server openssl openssl.cnf opensuse openwrt operating
operation operations operator opt option optional options options.get or order ordered orderly org.freedesktop.systemd1
org.freedesktop.systemd1.timer origin original originally orization orphan os osd osd_down osd_filestore osd_flags osd_host_down
osd_no_down_out_interval osd_orphan osd_upgrade_finished osdmap_flags osds osds-stopped ostype other other-cause other-packages
others otherwise ours out out-data out-of-data-space out-of-support out-truncated out_of_data outage outcome outdated outform
outlet outlets output output-fields output-format outside outstanding over overdue overfill overlap overloaded overrides overrun
overtaken ovs-vswitchd.service ovs_bonds ovs_ports own own-reboot owner owners ownnode p p-256 pacific package package-hold
package-lists package-upgrade package-versions packages packages.added pacman page paid panic parameter parent parse parsed
parselineafter part partial partially partition partitions partitions.length partlabel partly parts partuuid party pass pass-stdin
passed passed-through passes passin passing passphrase passthrough passwd password past past-upgrades patch patchable patched
patches patching path path.replaceall paths pause pause-and-cancel pause-between pause.requested paused paused-run pauseerror
pauserd pauses pausewr pbs pbs-test pbs3to4 pci pci.cfg pct pct-restart peer peer-client peer-disk pem pending per perhaps period
periodic perl permanently permission permissions persists person personalities pg_availability pg_database pg_degraded
pg_lsclusters pg_not_deep_scrubbed pg_not_scrubbed pg_slow_snap_trimming pg_upgradecluster pgdg pglog_hardlimit pgp phase phased
php php-reference php-setting php8 php8.2 php8.2-cgi php8.2-cli php8.2-fpm php8.4 phrase physical pib pick picks pid pidof pile
pin pin-kernel pin-priority ping pinned pinned-back pinnedfornextboot pinnedin pinning pins pins.known pins.value.pinned
pins.value.pinnedfornextboot pip pipe pk pkey pkeyopt pkgcache place placement places plain plan plan-changed plan.json plan.made
plan.moved plan.revised planned plannedwork planner plans platform please plugged plus pm pm2 podman podman-restart.service point
policies policy pool pool_app_not_enabled pool_full pool_has_target_size_bytes_and_ratio pool_pg_num_not_power_of_two
pool_scrub_flags pool_target_size_bytes_overcommitted pool_too_few_pgs pool_too_many_pgs poolmetadatasize pools port portal
portals ports positive posix possible possible-failure possibly possibly-worse post post-invoke post-invoke-success postgres
postgresql postgresql-17 postinst postpone postponed power power-cycle ppid pr pre-invoke precheck precondition preconditions
predict pref prefer preferences preferencesparts prefers prefetch-drain prefix prelook preparation prepare prepared preparing
present present.length present.some presents pretty_name prevent prevents preview previous previously print print-architecture
print-uris print_new_entries print_pins printed printf prints priorities priority priv private privileged privileges probably
probe probed probes problem problems problems.html proc procedure proceed process processes processess processing
processstoppederror produced program program.js programs programss progress prometheus promises prompt property prose protect
protect-off protect.failed protected protection protects proto prove proven provide provides provisioned provisioner
provisioner-password-file proxlb proxlb.service proxmox proxmox-archive-keyring proxmox-backup-debug proxmox-backup-manager
proxmox-backup-server proxmox-boot-tool proxmox-default-headers proxmox-default-kernel proxmox-headers proxmox-kernel
proxmox-kernel-version-pve-signed proxmox-ve proxmox-widget-toolkit proxpatch proxpatch.service proxroll proxroll-changelog
proxroll-config proxroll-config.5 proxroll-exit-code proxroll-guard proxroll-new proxroll-page proxroll-page-act.socket
proxroll-page.service proxroll-page.socket proxroll-part proxroll-resume.service proxroll-update proxroll-updates.timer
proxroll-upgrade proxroll.8 proxroll.cjs proxroll.conf proxroll.json proxroll.rules.yml proxroll.service proxroll.sysusers
proxroll.timer proxroll_args proxroll_hook proxy proxy-auto-detect proxy_hosts proxyautodetect prune prune-backups pruning prw ps
psql pub public publickey published pubout purge purged_snapdirs purging purpose push put put-back puts pve pve-cluster
pve-container pve-enterprise pve-firewall pve-firmware pve-guests pve-ha-crm pve-ha-lrm pve-ha-manager pve-manager
pve-network-interface-pinning pve-no-subscription pve-node-9.0 pve-qemu-kvm pve-storage-9.0 pve-test pve-vm-9.0 pve1 pve2
pve2-node pve2-storage pve2.3-vm pve8to9 pveceph pvecm pvedaemon pveproxy pvescheduler pvesh pvesm pvesr pvestatd pvetest
pveversion pwd pxarexclude py pypy python python3 python3-venv python3.11 python3.11.old python3.13 pyvenv.cfg q qa qcow2 qdevice
qdevice-untrusted qe qemu qemu-guest-agent qemu-img qemu-server qf qga qi qm qmcreate qmdestroy qmigrate qmp_capabilities
qmpstatus qmrestore qmstart qnetd qq qs qsxf qu queried query-status querying querystring question queued quick quick-boots quiet
quincy quit quorate quorum quorum_votes quot quotes qv qx r rabbitmq rabbitmq-server radio radosgw rahz raid raid-complete raise
ran rand random raspbian raw rb rbd rc-service rc-status rc.starting rdb re-enable re-enabled reach reachable reached reaches
reactivated read read-only read-rejections read_start readable readbootkernelconfiguration reader reading readlink readonlycommand
reads ready real really reason reasons rebalance rebalancing reboot reboot-due reboot-given-up reboot-method reboot-only
reboot-request reboot-required reboot.announced reboot.deadline reboot.old-kernel reboot.refused reboot.unsafe reboot_by rebooted
rebooting rebootonly reboots rebuild rebuilds rebuilt receive receive_guests received receiver receivers receivers.json receives
recent recent_crash recent_mgr_module_crash recently recipe recipes recommended record recorded recording records recover
recovered recovering recovery recovery_deletes recreate recreated recreating recur recursive red reduce redundancy reef references
refreservation refresh refresh-cluster refresh-machines refresh.failed refreshed refreshing refuse refused refusedcommanderror
refuses regid registered regression regular regularly rehearse reindex reinstall reinstalled reinstalls reject rejected
rejected-version rejecting rejection rejectionlisterror rejections rejects rejoin rejoin.deadline rejoin.kernel-error rejoined
release release-applications release-boot release-ceph release-host release-interfaces release-packages release-sources
release-space release-sysctl release-unfinished release-upgrade.service release-version release.gpg released releases reliably
reload reloaded reloading relocate rely remain remain-after-exit remaining remains remark remember remember-guest reminder
reminders remote remount removable removal removals remove remove-job remove_job removed removed-packages removes removing remv
rename renamed renamed-interface renames renew renewal renewed renewing renews reordered repair repair_dpkg repairable repaired
repairing repairs repeat repeat-maintenance-request repeated repeating repeats replace replaced replaced-programs replaces
replacing replica replica-migration replicas replicate replicated replication replication.cfg replies repo_uri repoid repoquery
report report-exit-code report-failure reported reportformat reporting reports repositories repository req reqopt request
request-again request-ha-move request-ha-state request.env request_start request_start_balance request_stop requested requesting
requests require require-osd-release require_osd_release required requiredby requirements requires rescan resembles resend reserve
reset reset-failed resets resilver resilvered resilvering resolution resolve resolved resolvenextbootkernel resolves resource
resource-affinity resources resources.cfg respected respond responding responds response rest restart restart-ceph
restart-elsewhere restart-migration restart-needed restart-osds restart-over-ssh restart-risk restart.due restart.withheld
restart_for_fixes restartcount restarted restarting restartingunits restarts restartsec restoration restore restored restores
restoring restrict restricted result result.stderr result.stdout results resume resumed retention retried retries retrieve retry
retry-after retry-connrefused retry_minutes retrying return return.deadline return.failed return_guests returned returned-late
returning returns reuid reused reverse revert review revision revoked rf rfc2253 rhs rhse right ring ring0_addr ripemd-160 risk rl
rlength rlno rlse rlsf rm rmdir rng0 rocky role roles roll roll-back roll-back-and-start rollback rollback-guest rollback.failed
rollbacks rolled rolled-back rolling rolling-back rom romfile room root root-space rootdir rootfs rotate rotated rotates
rotating_light route routed router routes routine row row-only row.uuid rows rpm rsa rsa-sha2-256 rsa-sha2-512 rsh rstart ruby
rule ruled rules rules.cfg run run-index.json run.abandoned run.began run.deadline run.finished run.paused run.resumed running
running-kernel running-machine running.known running.value runningkernel runningkernelquery runqueries runs runstartrefusederror
runtimemaxsec runuser rw rz s safe safely saferemove safety said sake samba samba-ad-dc samba-ad-provision same same-run sandboxed
sat saturday save save-log save-state save_env saved saved-state saved_entry savedentry saves saving saw say says sbin scan
schedule schedule-now schedule-queue.json scheduled scheduled-job scheduler schedules schemas scope scrape scrape_configs scraped
scrapes script scripts scrub scsi sdn seal seal_type sealed search searched second seconds secret secret-store secrets section
secure security security-fix security-fixes security-updates sed see seems seen sees select selected selects self-signed selinux
send sendmessage sends sent separate separately series serve served server serverauth servers serves servfail service
service-files service-type service.d service.killed services serving session sessions set set-cookie set-oneshot set-up set_serial
setenv setopt setpriv sets setsid setting settings settled setup setuptools several severity sf sh sha-1 sha-224 sha256 sha256sum
shamir share shared shares shell shellerror shift shipped short shortens shortly should show show-error show-keys show-user
showformat showhold showmanual shown shows shrink shut shut-down shut-guests shutdown shutdown.target shuts shutting shutting-down
sick sid side sig sigkill sign signal signature signatures signed signed-by signing signs sigterm silence silenced silences silent
similar simulate simulated since sincems single site site-packages site-wide sites six size sizes skip skipped skipped-work
skippedmachines skipping skips slapd slaves sleep sloppy slow slowest slowly small smaller_pgp_num smallest smallstep smart-passed
smartctl smb smbd.service smbstatus smtp smtps snap snapname snapshot snapshot-as-volume-chain snapshot-delete
snapshot-of-locked-guest snapshot.json snapshots snippets so soaked socket sockets soft soft-reboot softrebootscount
software-defined solved some somebody someone something soon sooner sort sortbitwise sorted source source_monotonic_timestamp
sourcelist sourceparts sources sources-switched space spaces spare spares sparesstopped spbstest special specify spent spice split
split-brain splitcommandlineatspaces sport spvetest sqlite sqlite3 squid src srcpkgcache srv srvrestart srvstop ss ssh ssh-copy-id
ssh-ed25519 ssh-keygen ssh-keyscan ssh-rsa ssh2 ssh_keys ssh_port ssh_user sshconnecterror sshd sshfs ssl-reqd sst sta stable
stage stages stale stall stalled standalone standby standby-replay start start+1 start-and-remove start-guests start-here
start-job start-operation start-osds start-update started starting starts starttls startup stat state state.startedat state.status
states static static_configs stats status status-abbrev status-fd status-status stay stayed stays stdbuf stderr stdin stdout
steady step step-ca step.abandoned step.acting step.done step.retried step.started steps steps.planned still still-up stop
stop-daemons stop-guests stop-nodes stop-or-pause stop-osds stopped stopped-for-rollback stopped-for-server stopping stops storage
storage-redundancy storage-server storage-servers storage.cfg storage_servers storages store stored stores stranded strange stream
streams strict string strongswan strongswan-charon structure stuck sub subj subject subjectaltname subjectkeyidentifier subnet
subscription substate substr subsysnqn subsystem subvol succeed succeeded success successful successfully such sudo sudoers
suitable suite suites suits sum summary sun sunday superseded supervise supervisorctl supervisord support support_end supported
supports sure survive survives suse suspect suspected suspects suspend suspended svc swarm swarm.nodes switch switch-off switched
sync sync-direction synced synchronisation synchronised syncing syntax sys sys.audit sysctl.extra sysread system
system-site-packages systemctl systemd systemd-analyze systemd-boot systemd-boot-efi systemd-boot-tools systemd-cryptsetup
systemd-inhibit systemd-networkd systemd-run systemd-sysusers systemd-tpm2 systemd.set_credential systemd_invocation_id
systemd_user_unit systems t table tables tag tags tail take taken takes takesback taking tar tarball target targets task tasks tcp
team tee telegram telemetry_changed tell template temporarily temporary ten tenth term test test-builtin tested testing tests text
text.matchall text.split textquery than that thaw thawed the their theirs them themselves then there these they thick thin
thin_pool_autoextend_threshold thing things thinpool thinpools third third-party this those three threshold through throw throws
thu thursday tib tidy tied time time-to-stop timed timed-out timedatectl timeout timeout_minutes timeoutstopsec timer timer-off
timer-property timer-was-off timers timerscalendar timersmonotonic times timestamp title tls tmp tmpdir tn_discovery_portal
tn_portals to to_jsonb today together token told told-ahead tolerate tolerated tomorrow too too-long too-many too-much-output
too-old too-slow too_few_pgs took tool tools top top-most total touch towards tpm tpm2-pin tr tracking tracks traffic transaction
transfer transfers transient transport trap treated tree trial trial.failed trial.list trial.sources tried tries trigger
triggeredby triggers trixie trouble troubles true truenas truncated trust trust-model trusted trusts try try-kernel trying ts
tteck tu1 tue tuesday tunnel turn turn.doubtful turn.interrupted turn.skipped turn.undone turned turning turns twelve twice two
two-factor two-node two_node tx1 type typeconfig types typical typo tz tzif u u+x uap uas ubuntu ubuntuesm ucf-dist ucsta udev
udevadm udp udplisteners udpports uefi ui uid ulimit umask umount un unable uname unattended unattended-upgrade
unattended-upgrades unattended-upgrades.service unattended_upgrades unauthorised unavailable unavailable-resources
unavailable_storages uncertain unchanged unchecked unchecked_storage unclassified unclear unconfirmed undecided undef undeletable
under under-way understood undo undo.failed undoes undoing undone undrain undrain.not-ready unexpected unexpectedly unexplained
unfinished unfinished-run unfinished-snapshot unfixed unhealthy unheard unhold unidentified-storage unifi uninstall unit unit-end
unit-log unitfilestate units universe unix unknown unknown-package unknownvalue unless unlimited unlisted unload unlock
unlock-and-remove unlocked unlocks unlogged unmarked unmask unmasked unmount unmounted unnamed unpacked unpacking
unparsableoutputerror unpatched unpin unpin-kernel unpinned-interfaces unplanned unprivileged unprotected unproven unreachable
unread unread-changelog unreadable unreadablestateerror unrecognised unrecorded-kill unsafe unscheduled unseen unselected unset
unset-group unsetting unstable unsuitable unsupported untested until until-acting until-resumed untilms untold untouched untried
unusable unused unverified up up-again up-to-date update update-app update-command update-grub update-initramfs update-state
update-trials update-trials.json updatecerts updatecommand updated updateinfo updates updates.newer upgrade upgrade.deadline
upgrade.failed upgrade.incomplete upgrade_also upgraded upgrades upgrading upheldby upid uplink upload uptime uptimes uptodate
urgent uris url us usable usage usb usb-storage usb.cfg use use-pty used used-approval.json usedbyrefreservation user userrefs
users userspacetimestampmonotonic uses usesdatabases using usr usual usually usw utc utc0 utf-16 utf-16le utf-8 utf16le utf8 util
uuid v vacuum-size valid validated value vanished var variable variables vcpus ve vendor venv venv-system venv-user verbose
verification verified verified-update verify verifying version version.rejected version_codename version_id versions veth vga
vgname vgpu view virtiofs virtual visibility visible vlan-raw-device vm vm-monitor vm.guestagent vm.monitor vm_memory vma vmgenid
vmid vmids vmlist vms vnc vnets.cfg void volatile volume volumes vote votes votes-overridden votes-unknown voting vyos vz vzcreate
vzdestroy vzdump vzdump.conf vzdump.cron vzmigrate vzshutdown vzstart vztmpl w wait wait-cancelled wait_for wait_for_all waited
waitforall waiting waits waived wake-at wake-server wakes wal want wanted wantedby wants warn warned warning warning..warning
warnings warns was watch watchdog watched watching way ways wc wd web web-interface web.listen-address webhook webserviceerror wed
wednesday week weekly weeks went went-down were wg what when when-needed when-rebooting whenever where whereas whether which
whichever while white_check_mark who whole whose why why-not wildcards will winding-down window window.closed windows windows-1252
with with-colons with-its-node with-local-disks with-new-pkgs with-schedule with-sig-list with-sizes with_components withdraw
withdraw-maintenance-request withdrawn withheld withheldcommand withhold within without without-effect word words words.push work
work-left work-remaining work.postponed work.remaining worked worker workers working workloads works world worse would writable
write write-code-cache write-rejections writes writing written wrong wrote wt www x x-api-key x-csrf-token x-gotify-key x-pem-file
x-systemd.automount x-updated-csrf-token x0a x20 x509 x509v3 xargs xatw xdev xdg_runtime_dir xo y yaml year yellow yes yet you
your yours yourself z zfs zfs-initramfs zfs-mount.service zfs-pool zfs-stopped zfspool zfspools zfsutils-linux zgenhostid zlib zod
zone zones.cfg zpool zstd zvols zypper
`;

export const sourceFieldNames: string = `
about acceptable accepted acceptedIds action active activeServices activeState activeTriggers activity acts added address
addresses addressesOfName advice affectsWholeRun affinity after afterMs afterNodes afterOneMore afterSha256 age agent aheadMs
alertmanager aliases all allowed allowedDevices allowsDrain alone also answered answers appliedCalendars approval approvalsMs
approved apt aptHolds archiveBytes areNodesScheduled area arguments askedAtMs assumed at atMs atStart atUptimeMs attempts
authorization automatic available availableBytes awaited awaitingRestart awaitsNextRestart awaitsRecovery awaitsRestart back
backup backupJobs backupListings backups badKernel balancer balloonBytes base baseRepositories baseline before beforeNodes
beforeSha256 beganAtMs beganMs beginsAtMs begun betweenBootsMs binaries blockDevices blockers blockingAlerts boot bootFindings
bootId bootOnce bootShares bootSpace booted bootedAtS boots boundBytes boundFrom branch bridges brief broken brokenMachines
brokenRepositories builds by byHand bytes cacheBytes cachedBytes calendars call called can canaries canary candidate cannotMove
capacity cause causeDetails causeIds causes ceph cephDaemons cephFs certainty certificate change changed changedSinceBoot
changelog changes chatId check checkedAtMs checks chosen class cleanDays click clock clockChanges clockOffsetMs clockSynchronised
cloneOf clones cluster clusterHolds clusterName code codename codenames command comment commitsTurn companions completedMachines
component components condition config configKey configured configuredLinks configuredName content contentType continuesAtMs
controller copied_disks_gib copy copying corosyncConfig corosyncLinks corruptBackups count counter counts countsFromMs coverage
cpuModel cpuType createdAtMs createdBy crmState crs cve cveFixes cves daemons damage damagedNodes data dataAsOfMs dataServer
dataset dates day days deactivateProxlb deadlineKeys deadlines decided decision declaredShared degradedPools dependants
describeRemedy description destination detail device devices differences digest diskUuids disks dismissal displacedGuests
disruption disrupts dkms dkmsName done down dpkgAudit draft drain drained drainedNode drainedSinceMs dueAtMs dueRestart during
earlierDamage earlierHaErrors earlierVolumes effect end endedAtMs endedByRestart ending endpoint enrolled entries equalPriorities
error errorMs errors event everyS evidence exactly except excludedNodes excludedPaths excludesPaths exclusion excusedUntilMs
executable exhausted exitCode expected expectedKernel expectedVotes expires explanation exporter exposure exposureMs exposures
externalFailure facts failback failed failedElsewhere failedGuests failedOn failedReplicationJobs failedUnits failure fallback
fallbacks fastRestarts fault faults faultyPool fetchBytes file fileSystem fileSystems files finalUptimeMs findStartAfter finding
findings fingerprint finishedUnits firewall firstEntryMs firstRunAtMs firstSeenAtMs fix fixHistory fixes flags folder
followsOfflineNode followsUp followsUpdates followsUpgrade forbiddenTargets formerNames freeBytes freedBytes freeze from
fromMinute fromMs fstab gaps gate gateway gid givenUp gone groupFlags grub guest guestListError guestRiskFacts guestRollback
guestUid guests guestsDown guestsInterrupted ha haLocations haMaintenance hadEmptyPlan hadNothingToDo handedOver handover
hasAdvisories hasApprovedWork hasCephServerPackages hasEnded hasExitedCleanly hasExternalSnapshots hasFailedToInstall
hasFailedToOpen hasFreshLists hasHooks hasIntervals hasKexec hasMessages hasMissedStart hasMoreCves hasNewerUpdates hasNodeWork
hasOtherCause hasOutdatedCeph hasOwnEntrypoint hasPendingVolumes hasRebooted hasSkippedUpdates hasUid hasUpdateCommand hasWayBack
headers headline health healthyMembers held heldImages heldPackages heldUpBy history hold holds holdsKernel holdsRoot home hook
hooks hop host hostKey hostKeys how hugepages id ignoreWindows inQuorum inUseAtMs includesKernel incomplete index indirect
indispensableHosts inherited injection installFailure installed installedAtS installedOn installedVersion installs insteadOf
interruptsClients ip is isActive isAfterShortWindow isAgentGivenUp isAway isBadTime isBookmark isCertain isChoice isCommandOnly
isComplete isConfiguration isContainer isCorrupt isCounted isCutShort isDamaged isDebianPackageInstalled isDeclined isDeferred
isDelay isDirectStart isDoubt isDowngrade isDynamic isEarlierDamage isEmphasized isEmptyGroup isEqual isErasureCoded isEverything
isExecutable isExpected isFailing isFinal isFolder isForeign isHealing isHeld isIn isInConfig isInstalled isInstalledByHand
isKernel isKexecOff isLasting isLeftDamaged isLeftInstalled isLive isLocal isLockedDown isLost isManual isMention isMigratedLive
isMoved isNamed isNewestBackup isNode isObstacle isOnHold isOnlyHalfInstalled isOnlyRebalancing isOutOfSupport isOutage
isOwnReboot isPinnedSelection isPlanChange isPlanned isPoolShort isPreparing isPresent isPrivileged isProtected isQemuRolledBack
isRecovering isRefresh isRefreshFailing isRegex isRejectedInstall isRemainingWork isRepeated isRequestQueued isRequested
isReserved isResolved isRestartDue isRestored isRetry isRollback isRollbackLockedOut isRoutine isSavePartial isSaved
isShutdownScheduled isShuttingDown isSizedByUsage isSkippedForFault isSnapshotInTheWay isStartedByReboot isStopped isSudoRefusal
isSystemdRunning isTargetSuspect isThere isTimerOn isTimetableNew isUnattended isUnconfirmed isUndone isUnknown isUnresponsive
isUnverified isUnwatched isUp isUpdateBlamed isVoting isWait isWayOut isWindows isWithdrawn job journal jumpMs keepDays keeping
keepsPin keepsRunning keepsSnapshot kept keptBack keptBackFixes keptKernel keptRunning keptSnapshots kernel kernelBefore
kernelBytes kernelDecisions kernelErrors kernelPin kernelPinAge kernelSeries kernelSeriesDays kernels key kind known label labels
lackedSnapshotSpace lacks lacksAgent lacksApproval lacksHaTarget lacksShutdownPolicy lastEntryMs lastKnownCounts lastKnownRelease
lastListRefresh lastPatchedAtMs lastRun lastRunAtMs lastRunningAtMs lastSuccessAtMs lastSuccessMs lastSyncS lateRestart lead
leadDays leadNodeTrial leavesReboot left leftByApproval leftMinutes leftOut leftovers level limit limits lines link linkMbit links
listed listedAtMs listsFetchedAtMs live loadState loaded loadedDrivers loader local lock login longestBootMs lookedAtMs lostDrain
lrmAgeS lrmMode lrmState mac machine machines macs made maintenanceNode maintenanceRequested managed managers manualNode
manualRestartAdvice mapped mapping mappings margin margins marksNoFixes master masterAgeS matchers matches maxProtectedBackups
maxWorkers mayBeOrdinary mayHaveAlerted mayHaveBackupJobs mayHaveEndedEarlier mayJoinPlan mayStop mdArrays means members
membership memory memoryBytes messageAtMs metadataBytes metadataPercent method microcode migrationNetwork minSize minuteOfDay
missedShares missesWindow missing missingBytes missingDisks missingFiles missingFix missingFixSource missingImages missingInLayout
missingSinceMs mode model module modules monitors more mountPoint mountPoints mounts movedBytes moves ms mustStayReachable
mutedChecks name nameServers named namedGuests names namesCves naturallySorted nearlyFull needRestart needed neededDevices
neededDisks needs needsPreparation needsReason needsRestart needsUnlock networkNodes newNetwork newer newest news nextConfig
nextFirewall nextRunAtMs nextStartMs nextWindow noContactReason node nodeId nodeJs nodeLimits nodePlans nodes nofailShares
nooutHosts notBeforeMs notEnrolled notInjected notStarted notStartedAgain note notes nowMs number obstacle of offered offers
offlineServices oldCode oldQemu on onBehalfOf onBoot onNewerRelease online only onlyHa onlyNeedsRestart onlyStarts onlyWaits open
openAreas openShutdownVmids openShutdowns opensIn opensInMinutes optional origin originalDateMs os osdStates osds osdsByHost
osdsUp otherSettings ourUnits out outOfSupport outcome outcomes outdatedInMemory outdatedServices output outstanding overrides
ownNode owner package packageManager packages paragraph parent partitions parts passedKernel passedRunPausedAtMs passes password
patched patchedAtMs patchedMeanwhile path pathMounts patterns pause paused pausedAtMs pausedRuns pauses peerBoots peers pending
pendingPackages permissions phase phased pid pinned pinnedAtMs pinnedBy pinnedIn pins place placed placedByHa plain plan planned
plannedGuest plannedTurns plannedWork plugin policy pool pools port ports possibleFixes postponed precheck precondition
preconditions present preventsSuccess priorities priority probes problem problems process processors product program
protectedGuests provenBootId proxies proxlb proxpatch pulledInBy purpose pveVersion qdevice qdeviceNodes queuedSinceMs quickBoots
quorate quorum ranMs ranUpdateCommand rank ranks readAtMs readError reading reason reasons reboot rebootCalledOff rebootDue
rebootDueSinceMs rebootLeft rebootOnly rebootReasons rebootRequesters rebootRequired rebootRequiredBy rebooted receiver recipe
reclaimable recordedChanges redact redundancy redundantVolumes refreshError refreshed refreshedAtMs refused refusedAtMs rehearsed
reinstalls rejectedBefore rejectedVersions rejections rejects release remainingDays remedy remembered removal removals removed
replaced replaces replacesRejected replica_age_minutes replicas replicated reportUrl repositories repository request requested
requiresApproval reservations reservedBy resolvedName restartAdvice restartCauses restartDue restartLeft restartReasons
restartRisks restarted restartingUnits restarts restartsForFixes restore restores restoresNode result resumedByTimer resumedPauses
resumesAtMs returnedInRun riskFacts role rollback rollbackMode rollbackPin rollbackTo rollbacks roomBytes root roughlyS routes row
rows ruleId rules run runAtMs runOutcome running runningKernel runningMachine runningMachines runningSinceMs runs runsDetached
runsPreviousKernel safe sampled save savedUntilMs scenarioText schedule schedules scope script sdn security securitySinceMs
securityUpdates seenAtS selections selector selectors sentTo seq series served server serverLocations serverTasks servers
servesNfs servesSmb service services set settings settled severity sha256 share shareServers shared shares shortestBootMs
showsReason shutdownFallbacks shutdownS shutsDown sid silencedBy silences silent silentAtMs sinceMs sinceVersion singleFaults size
sizeBytes sizeUnknownBecause skipReason skipped skippedByConfig skippedMachines skips skipsBlockedWork skipsLeadNode skipsSave
smtp snapshot snapshotAtMs snapshotName snapshotPath snapshots soak source sourceVersion spare sparesStopped spec stage stages
stale staleAtMs staleProcesses stamp standbys start startDelayS startOrder startUptimeMs startedAtMs startedAtS startsAt startsRun
state status statuses stays staysOn step steps stopped stoppedVmid stoppedVmids stopping storage storageServers storages stranded
stream streamBuilds strict stuck stuckGuests subState subject subjects subscribed suite summary supportEnd supportEndsOn
suspectRestarts suspects switchedOff system systems tag tags takenAtMs takesBack target targets tasks template temporaryChanges
text thinPools threshold thresholdPercent through timeCount timeoutMs timer times timesAfterMs timesBeforeMs timesMs timesStart
title tls to toCheck toMinute token tookMs tool topic totalBytes totalVotes totals tracked transaction trial trigger triggeredBy
trusted trusts turn turnEnd turns type typeCount uid unattended uncheckedReason unclassified unclassifiedAfter undated undoes
undone unexplained unfinished unhealthy unhealthyNodes unidentified unit unitFileState units unknown unknownBecause unknownGroups
unknownMachines unknownOptions unknownStorageTypes unlockedDatasets unlockedItems unnamedUpdates unpatched unpatchedGuests
unplaced unreachableNodes unreached unread unreadChangelogs unreadPackages unreadableSinceMs unreadyDrivers unrecoveredGuests
unrelatedDamage unresponsive unsettledPgs untilMs untraced unusable unused unusedFixes upForS upMs upToDate update updateCommand
updatePendingSinceMs updateTrials updates upgrade upid uplink uptimeMs uptimeS uri url usage use used usedBytes
usedReservationBytes usedShares user usuallyS uuid v value verdicts version versionId versions vmProcesses vmid vmidChanges vmids
vncClipboard volume volumeGroup volumes voteLossDelayMs votes waitingFor waitingKernels waitsFor waitsForSeries wanted warnings
wasInUse wasShutDown wasTimerOff watchdogStays watchedMs wave wayBack web weeks wereInstalled what who wholeBefore why whyUnknown
windows withheld withheldCommand without withoutSave withoutSnapshot word words work workedOn workloads worsening wrong zfs
zfsPools
`;

export const sourceOutputWords: string = `
a60b aacraid ab aborting accuracyusec acme acquiredpkglock activity adapter additional aes af84d1bc ahci algorithm aliases alive
alloc allocate almalinux alpinelinux amdgpu anacron ap apache2 append aptupdate archiveslockedby arcmsr arg arm64 ascii asking
askingconffile ata atd ate ath atlantic atm attempting authenticamd authorization autoactivation autodetect autodetection autodev
autoinstall awaited awaitingrollback b6c7 backfill backfilling backoff badkernel bao bare bc bcachefs belongstoongoingturn
benchmark bluetooth bnx bnxt body bootdisk boringtun br branch brcm brd breaker broadcast bt buffer buffers bugfix
buildrevertstepid builds bun busybox buttons bwlimit bye calendars cali calling calls canceled candidate cared category cc cdn ce
cf cfs channel channels children chroot ci cilium cipher cksum cleanup click clinfo cloudinit cm cmac cmap cni codenames
collections color com comment compilation completely condition conffile conffold confidentiality conntrack constraint consult
containerd contrib converged couldn counter countlines cpg cpio createdby cron crond cs ctdb cuda d800 dac dash dataset datasets
davfs dbff dbg de deb13u1 deb13u2 dec deferred degree delaying deletearchive deletion denied deno denymode dependent dependents
depmod desc destination devel devfs devid devtools devuan dfsg dgram di dialect died disconnect diskread diskwrite disperse
distribute distutils diversion dlbcps dlstatus dma dnf5 dockerd doesn domain don doomed door double downgrading downloadarchives
dpkginterruptedmessage dr dracut drivename drm dropbear dropins drwxr dst dunknown duration ea ebusy ed edition edk2 efidisk
einval el emask embeds encountered encrypted encryption endings endpoint endtime engine enp9s0 enumeration environment enx
enx02fc00000001 eperm errno errordescription esp esps eth eth0 everyday ew ewn exception exfat exim expiration explicitly ext ext2
ext3 extid extract extrainfo f2fs fa fail2ban failatconffileprompt failcount faildownload failinpveapthook failwithheldlock
falling family fatal faulted faulty fc fe00 fe0f fe1982064b14dfae3c61793982de929decab21a4 fe80 feb feff fetchonly fffd ffff fidx
field fifo fifty fileid filtered filtering finally findindex findmirrorerror findofficialorigin findrepositoryerror
findrepositoryof flannel footer forced forcestop forever fork formataptsize formatcandidate formatted fpu fragment freebsd
freebytes fresh frr fsmap ftp ftpd functioning fuseblk fusemountsquery fwbr fwln fwpr general generic genuineintel
getarchivefilename getawaitedmachine getcachefreebytes getty gid gitlab glibc gmt gnu gnulinux gnutls go1 goarch goos goversion
gpu graphical groupname guid gv0 halted handle hard hasintervals hassio hastart hastop hc hcd hcl hd hda helper heuristics hi
highest hits holders hpsa huge hut hw hyper i0 i386 ib ice ide ids ie ieee ifindex ifname ig ii imgdel immediate implementer
implementing inbound included incoming incus inet inet6 infiniband ing inhibitor initialize initializing initiate initscript inode
installkind installpackages insufficient integrity intermediate iohits ionice ipcc irq isall isbalancer isbeingundone
ischangefornonnodemachine isci isguestbeingpatched ismachinestep ismoved ispulledin isstoppedfor istakendownbyrun itw ivshmem iwl
ixgbe jar java jenkins jfs jobid k3s kcur keepalived keepsmachineoutofservice keepsnodeinhamaintenance keptback kkmgt kmg kmod
knet ko ksta kthreadd kube kubelet kvstore kworker l10n labels lastsync latencies ldb leading leap lease lft lib2to3 lib32 libc
libceph libcuda libjvm libnvcuvid libnvoptix libphp8 libproxmox libpve librados library librgw libs libsqlite3 libsystemd libtpms0
libudev linkinfo listchanges listchangestorevertatpause listmovesofguest listrequestedpackages liststablenodes listvalues
listvmids lms loading locale locales lockd lockedby lockup logical logrotate lookup loop0 lowest lpfc lr lrwxr lv lvm2 lxcfs lxd
lzo lzop macros main malformed manpage mapper mar mask math maxcpu maxdisk maxmem maxswap maybe maybedown mdadm mdsmap me medium
megaraid mem memcg memfree memhost mentions mentionsvolume menuentry merged minimal misses mit mixed mkinitfs mkinitramfs mlx
mmcblk moby mod modifying monmap mons mounting mpatha mpi mpt mr msbyunit msr mt mtk mtu multi musl mutes mux mvsas mw mwifiex na
nameserver namespace naming native nbd nc nebula netdev netin netout nextsync nfs4 nic nmw nn noarch nodename nodesdone nozzle nrt
nss ntfs3 nv nvm nvme0 nvpair nvrm obasis objectnotfound obtain offlined oldversion oops opcode openbao openpgp openvpn
openvswitch operands operstate oplock opnsense ops opsp orrupt overflow overlayfs ow pacemaker packagems pae pam parallel
parameters parts pattern patterns pbstest pcie peering peers permitted persistent pf pgmap phasing pkgproblemresolver pl
placements planremainingrevertsteps planrevertsteps planrevertstepsfornode plugin plugintype plymouth pmstatus poll postdrop
poweroff ppp preconditions preconfigure preferred prefixlen prefsrc premature preview printindextargets printpackagelist
printreleasedates printsummary printuris privilege pro proceeding processed processor processors profile properly protection
protectsrestartingosds protocol provider proxies prunes prunings pse pstart pull pure pushes pvc pve2c pveapitoken pvenode pxe py
py3 python3 pyzfs qede qemu0 qla qmdump qsd quota r0 radeon rados randomizeddelayusec rank ranks rb rcu rdmsr rdwr realm rec
reconnect recordcommand recoverable recursive recv redhat refcount refer regexp reinstalling reiserfs relatime
releasechangedpattern remapped remedy remount remov removal removepackage removepackages renms reoffice replacement reply reshape
resolver resolving reswan resync retrieving revalidation rewolf rgw rip rke2 rng ro round rpi rpool rs rsync rt rtnetlink rtw
runautoclean runclean rundistupgrade runner runpostinvokehook runremove runsimulation rw rwxr rwxrwxrwt rwxsstt san sas sata
savevm scanning schema scheme scriptlet scrubbing scsi0 sda sda1 sda3 sdb sdb3 sdc seccomp secondary sector selecting selection
seq serror setupcon sfc sharepath shim shm silencedby silenceid simple sincems skipping smartpqi smb smb2 smb3 smp snapshotting
snapstate snaptime snaptrim snd snfy softlevel solver sorry sourcenodes specified spelling spiceproxy spiceshell spoke sqv sr srpm
stablenodes standbys startall startsat startswith starttime statx stdlib stepstate stp style submenu subscribed subtype sufficient
sum supportend survey svn swap swaptotal switching swtpm sym synchronize syncs syncsource synctarget t64 tailscale talloc tap
tasklist tc tcon tcons tcp6 tdata tdb temporarychanges tentacle terminated termproxy tg threshold tie till timeline timeouts
timerdelayquery timerunit timezone timing tincd ting tofixed toutcstring tpmstate tpmstate0 tpool traceback transaction transmit
triggered ts tsc tun tunl tx tzdata ucarp ucg uck udm udr ugw umount unauthorized unavail unconn uncorrect undersized unified
unifises uninitialized unique unmet unpack unrecognized unsigned updating upgradeunderlock upon ure urgency urlencoded usercopy
username usernsexec uutil uxg v252 v3 v5 values valuesonly vault vaultwarden vd verb verifications vfat vfio vg via vip vir virbr
virt virtio virtiofsd vma vmbr vmbr0 vmbr9 vme vmids vmstate vncproxy vncshell vnn vol volid votequorum vs vxlan vzdumptmp1
vzrestore wave waves we weak webhooks weekends wicked wiki wireguard wl worker world writers wrmsr x86 xe xfs xhci xml xr xst xvd
xx xxx zl zp zst zt zz
`;
