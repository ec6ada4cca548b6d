restart_for_fixes: all
keep_snapshot_days: 3
backups: { newest: 2d }
guests:
  policy: { licences: shutdown }
  patch:
    pool:linux: true
    pool:databases: { upgrade: security }
    type:ct: { snapshot: if-possible, backup: backup }
    git: { snapshot: true }
    web1: { snapshot: true }
schedules:
  nightly: { schedule: [daily 03:00], targets: [pool:linux], upgrade: security, announce_runs: false }
  databases: { schedule: [daily 03:30], targets: [pool:databases], reboot: never, announce_runs: false }
  monthly: { schedule: [first sunday 04:00], windows: [sun 04:00-08:00], timer: approved-plans }
