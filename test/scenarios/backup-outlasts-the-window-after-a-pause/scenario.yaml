intent: A backup server that is busy until its window closes must not be upgraded before the next window
world: three-nodes
due: []
guests:
  110:
    name: pbs
    on: pve2
    config: { agent: '1' }
    inside:
      product: pbs
      pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
      work: [{ task: backup, of: 'tank:host/laptop', after: 8m, for: 70m }]
config:
  machines: { backup: { kind: pbs, vmid: 110, name: pbs, snapshot: false } }
  windows: [sun 04:00-04:45, sun 14:00-16:30]
  time_zone: UTC
do:
  - when: machines/vm 110 (pbs)/close started
    person: pauses
  - when: +10m after run paused
    person: resumes
expect:
  run: paused
  pause: window.closed
  guests: { 110: { running: true, interruptions: 0 } }
