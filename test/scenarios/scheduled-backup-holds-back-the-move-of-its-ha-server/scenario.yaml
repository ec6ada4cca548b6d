intent: A backup job that would begin before the HA manager restarts its server must be waited for
world: three-nodes
due: [pve2]
guests:
  110:
    name: pbs
    kind: lxc
    on: pve2
    ha: { state: started }
    inside:
      product: pbs
      pending: []
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
      work: [{ task: backup, of: 'tank:vm/105', after: 30s, for: 5m }]
storages: { backups: { type: pbs, server: 10.98.0.110 } }
backup-jobs: [{ storage: backups, after: 30s, vmids: [105] }]
config: { machines: { backup: { kind: pbs, vmid: 110, name: pbs } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { 110: { running: true, at-home: true } }
