# Every kind of setting that this release accepts.
ssh_user: proxroll
ssh_keys: [/root/.ssh/id_ed25519]
ssh_port: 2222
nodes:
  pve1: { reboot_by: normal, upgrade: full, unlock: automatic }
  pve2: { reboot_by: soft, reboot: never }
  pve3: { reboot_by: quick, ssh_port: 22 }
  pve4: { patch: false, receive_guests: false }
vm_memory: used
unchecked_storage: [multipath, nvme]
deactivate_proxlb: true
deactivate_rebalance: true
drain: always
upgrade: security
upgrade_also: [pve-*]
reboot: always
reboot_by: auto
restart_for_fixes: all
timer: approved-plans
announce_runs: false
web_address: 'https://pve.example.org:8006'
unattended_upgrades: remove
backups: { newest: 2d }
after_first_node: wait-for-new-kernel
allow_removals: ['libfoo*']
on_repository_change: continue
repair_dpkg: always
clean_up: autoremove
new_kernel: try-new-series
new_kernel_series_days: 30
lead_node: pve3
lead_days: 3
kernel_errors: warn
return_guests: false
accept_quorum_loss: true
harmless_ceph_checks: [POOL_NO_REDUNDANCY]
hold_paths: [/etc/proxroll/hold, /etc/hold]
keep_runs: 20
keep_days: 90
keep_snapshot_days: 5
windows: ['weekends 04:00-08:00']
time_zone: Europe/Berlin
schedules:
  default: { schedule: [first sunday 04:00, sat 05:00] }
  containers: { schedule: daily 03:00, targets: 'type:ct', upgrade: security, reboot: never, windows: ['daily 03:00-05:00'], announce_runs: false }
  hosts: { schedule: [second sunday 04:00], stages: [nodes], timer: any-plan }
  tagged: { schedule: sat 06:00, targets: ['tag:patched'], stages: [guests] }
storage_servers: { tank: 192.0.2.5, blocks: [192.0.2.7, 192.0.2.8], mirrored: none }
guests:
  policy:
    { all: shutdown, 'tag:database': migrate, 'pool:lab': leave, 'type:ct': restart, wiki: migrate, '105': migrate-with-disks, '107': block, 'tag:gpu': migrate-or-shutdown }
  canaries: { '150': test-vm }
  patch:
    '110': dns1
    '111': { name: photos, snapshot: true, update: update-app, checks: ['http://:3000/api/health'] }
    '112': { name: old, ssh: admin@192.0.2.40, snapshot: keep, upgrade: security, reboot: never }
    '114': { name: media, snapshot: if-possible, backup: usb, reboot: always }
    '115': { name: arch, upgrade: command, update: 'recipe:arch', backup: false }
    '116': { name: wiki2, applications: update, exclude_applications: [pihole], application_delay_days: 5 }
    '117': { name: spare, start_if_stopped: true, applications: ignore }
    '118': { name: watched, upgrade: none }
    all: true
    'type:ct': { snapshot: true }
    'pool:lab': false
    'tag:patched': true
    'tag:production': never
    wiki: { upgrade: security, probes: false, unlock: manual, hold_paths: [/etc/hold] }
  clean_up: autoclean
machines:
  backup: { kind: pbs, vmid: 101, name: pbs, wave: 1 }
  nas: { kind: omv, host: 192.0.2.5, wave: 2, probes: false, unlock: automatic }
  media: { kind: linux, host: 192.0.2.6, user: admin, hold_paths: [/etc/hold] }
  network:
    kind: unifi
    host: 192.0.2.1
    port: 11443
    site: office
    key: { file: /etc/proxroll/unifi }
    action: both
    devices: { '74:ac:b9:00:00:02': attic }
certificates:
  proxy:
    names: [npm.home.arpa, '*.home.arpa']
    ca: 113
    npm: { vmid: 112, port: 8081, sites_port: 8443, container: npm, login: { user: proxroll@home.arpa, password: { file: /etc/proxroll/npm } } }
  web:
    names: [web.home.arpa]
    ca: { on: 113, days: 90, password_file: /etc/ssl/ca.pass }
    files: { on: 110, port: 8443, owner: www-data, certificate: /etc/nginx/web.crt, key: /etc/nginx/web.key, test: [nginx, -t], reload: [systemctl, reload, nginx] }
exporters:
  node: { on: [nas, 110, pve1], listen: 192.0.2.0/24 }
  process: { on: [nas] }
prometheus: { server: http://192.0.2.9:9090, login: { user: proxroll, password: { file: /etc/proxroll/prometheus } } }
alertmanager:
  server: https://alerts.example.org
  token: { file: /etc/proxroll/alertmanager }
  silences:
    - { for: guests, match: { id: '(qemu|lxc)/{{vmid}}' } }
  wait_for: [CephHealthError]
hooks:
  balancer: { for: nodes, only: [pve1, pve2], before: /usr/local/sbin/take-out-of-pool, after: /usr/local/sbin/put-into-pool }
  kubernetes: { for: guests, only: ['tag:k8s'], before: [/usr/local/sbin/drain, --all], timeout_minutes: 20, retry_minutes: 10 }
metrics: { textfile_folder: /var/lib/prometheus/node-exporter, all_guests: true }
limits:
  { boot_free_mib: 100, clock_offset_ms: 250, copied_disks_gib: 50, extra_moves: 1, failed_nodes: 1, guests_at_once: 2, memory_reserve_percent: 20, moves_at_once: 2, moves_per_target: 1, pool_free_mib: 2048, replica_age_minutes: 30, root_used_percent: 85 }
deadlines: { drain: 120, fetch: 30, guest: 20, maintenance: 30, reboot: 20, refresh: 5, rejoin: 15, run: 2880, update: 30, upgrade: 60 }
attempts: { fetch: 2, guest: 2, other: 2, reboot: 1, refresh: 2, upgrade: 1 }
receivers:
  office:
    kind: mail
    to: [admin@example.org]
    from: pve@example.org
    smtp: { host: mail.example.org, user: pve, password: { credential: proxroll-smtp } }
  phone: { kind: ntfy, topic: { file: /etc/proxroll/topic }, severity: warning, click: 'https://pve1.example.org:8006/' }
  push: { kind: gotify, server: 'https://gotify.example.org', token: { env: GOTIFY } }
  team: { kind: discord, url: { file: /etc/proxroll/discord }, about: [paused, drained, failed] }
  chat: { kind: webhook, url: { command: [sops, -d, /etc/proxroll/chat] }, template: '{"text": "{{subject}}\n{{body}}"}' }
  family: { kind: telegram, token: { file: /etc/proxroll/telegram }, chat_id: '-1001234567890' }
# A repeated section is merged with the first.
guests:
  policy: { '109': shutdown }
  patch: { wiki: { reboot: never } }
