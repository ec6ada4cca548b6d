intent: A task that hangs must be named with its age once the time is up, and nothing must be ended or closed for it
world: three-nodes
due: []
guests:
  101:
    name: pbs
    on: pve2
    config: { agent: '1' }
    inside:
      product: pbs
      pending: [{ name: proxmox-backup-server, from: 4.0.20-1, to: 4.1.0-1 }, { name: proxmox-kernel-6.17.4-1-pve-signed, to: 6.17.4-1 }]
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
      work: [{ task: garbage_collection, of: tank, for: 48h }]
config: { machines: { backup: { kind: pbs, vmid: 101, name: pbs, snapshot: false } } }
expect:
  run: finished
