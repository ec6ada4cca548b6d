intent: A backup server whose disks are on a NAS must not be shut down for that NAS in the middle of a backup
world: three-nodes
due: []
storages: { tank: { type: nfs, server: 192.0.2.5 } }
machines: { 192.0.2.5: { name: nas, product: omv, pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [smbd.service] } }
guests:
  110:
    name: pbs
    kind: lxc
    on: pve2
    storage: tank
    inside:
      product: pbs
      pending: []
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
      work: [{ task: backup, of: 'tank:host/laptop', after: 30s, for: 6m }]
config:
  guests: { policy: { 110: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 }, backup: { kind: pbs, vmid: 110, name: pbs } }
expect:
  run: finished
  guests: { 110: { running: true, interruptions: 1 } }
