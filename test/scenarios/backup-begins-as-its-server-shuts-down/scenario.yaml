intent: A backup server that shuts down for its node must cut off no backup that would begin then
world: three-nodes
due: [pve2]
guests:
  102:
    name: backup
    shutdown-time: 60s
    config: { agent: '1' }
    inside:
      product: pbs
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
      work: [{ task: backup, of: tank:vm/105, after: 45s, for: 10m }]
config:
  guests: { policy: { 102: restart } }
  machines: { backup: { kind: pbs, vmid: 102, name: backup } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
