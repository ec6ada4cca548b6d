intent: A backup that is planned to begin in the turn of its server must be waited for, and the turn must begin once it is over
world: three-nodes
due: []
guests:
  101:
    name: pbs
    on: pve2
    config: { agent: '1' }
    inside:
      product: pbs
      pending: [{ name: proxmox-backup-server, from: 4.0.20-1, to: 4.1.0-1 }]
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
      work: [{ task: backup, of: 'tank:vm/105', after: 5m, for: 10m }]
storages: { backups: { type: pbs, server: 10.98.0.101 } }
backup-jobs: [{ storage: backups, after: 5m, vmids: [105] }]
config: { machines: { backup: { kind: pbs, vmid: 101, name: pbs, snapshot: false } } }
expect:
  run: finished
