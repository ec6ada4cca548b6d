intent: A pause during the restart of a backup server must bring its datastores back online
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
      work: [{ task: backup, of: 'tank:host/laptop', after: 20m, for: 5m }]
config:
  machines: { backup: { kind: pbs, vmid: 110, name: pbs, snapshot: false } }
do:
  - when: +3s after machines/vm 110 (pbs)/restart started
    person: pauses
  - when: +1h after run paused
    person: resumes
expect:
  run: finished
  guests: { 110: { running: true, interruptions: 1 } }
