restart_for_fixes: all
keep_snapshot_days: 3
guests:
  policy: { all: migrate-or-shutdown }
  patch:
    type:ct: { snapshot: if-possible, backup: usb-backup }
    tag:frozen: never
    pihole: { update: 'recipe:pihole', checks: ['dns:///example.org'] }
    apps: { update: 'recipe:docker-compose /opt/immich /opt/paperless' }
    proxy: { update: 'recipe:community-scripts' }
    downloads: { update: 'recipe:community-scripts' }
schedules:
  nightly: { schedule: [daily 03:00], targets: [type:ct] }
  weekly: { schedule: [sun 04:00], windows: [sun 04:00-08:00] }
