# My settings
keep_runs: 50

# Written by "proxroll setup". Repeated sections are merged. For the meaning of a key, run: proxroll explain KEY

# Not suggested again, even if you delete their lines: type:ct, 114/000072, (nodes), application-111/00006f, application-112/000070, application-113/000071, (messages)

# For this long, "proxroll rollback GUEST" can take back the last two updates of a guest
# whose disks are thin and on LVM-thin, ZFS, Ceph or Btrfs.
keep_snapshot_days: 3

guests:
  patch:
    # if-possible: a guest that its update breaks is rolled back to a snapshot automatically.
    #   A rollback discards all data written since that snapshot, up to 30 minutes.
    # keep: the rollback is left to you. Choose it for any guest whose data you cannot lose.
    # backup: used without a snapshot, or before a rollback on ZFS; never restored automatically.
    type:ct: { snapshot: if-possible, backup: local } # includes future guests
    docker: { snapshot: keep, backup: local } # database
    crm: { snapshot: if-possible, backup: local }
    # Left out; "proxroll updates NAME" says why: vm 115 (mon).
    111: { name: docker, update: 'recipe:docker-compose /opt/immich' }
    proxy: { update: 'recipe:community-scripts' } # runs downloaded scripts as root
    dns: { update: 'recipe:pihole', checks: ['dns:///example.org'] }

schedules:
  # Guests get their updates every night, and restart if those need it.
  nightly: { schedule: [daily 03:00], stages: [guests] }

receivers:
  mail: { kind: mail, to: ["me@example.org"] }

# Written by "proxroll setup". Repeated sections are merged. For the meaning of a key, run: proxroll explain KEY

# A node also reboots if a security fix, such as one of OpenSSL, has no effect otherwise.
restart_for_fixes: all

guests:
  # Guests that cannot move to another node are shut down while theirs reboots.
  policy: { all: migrate-or-shutdown }

schedules:
  # This run patches everything, and reboots the nodes that need it. To move it, change its window too.
  weekly: { schedule: [sun 04:00], windows: [sun 04:00-08:00] }
