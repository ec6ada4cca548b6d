intent: A backup server in a VM that is shut down for its node must have taken the backup that a machine outside the cluster sends it
world: three-nodes
due: [pve2]
guests:
  110:
    name: pbs
    on: pve2
    config: { agent: '1' }
    inside:
      product: pbs
      pending: []
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
      work: [{ task: backup, of: 'tank:host/laptop', after: 60s, for: 12m }]
config:
  guests: { policy: { 110: shutdown } }
  machines: { backup: { kind: pbs, vmid: 110, name: pbs } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { 110: { running: true, interruptions: 1, at-home: true } }
