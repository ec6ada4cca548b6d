intent: A VM must be backed up to its backup server before either of them is patched
world: lone-node
due: []
storages: { backups: { type: pbs, server: 192.0.2.7 } }
machines:
  192.0.2.7:
    name: pbs
    product: pbs
    pending: [{ name: proxmox-backup-server, from: 4.0.20-1, to: 4.1.0-1 }]
    services: [proxmox-backup.service, proxmox-backup-proxy.service]
    stores: { tank: '' }
guests:
  101: { name: home, on: pve1, config: { agent: '1' }, backup: { age: 72h }, inside: { pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }] } }
config:
  guests: { patch: { 101: { name: home, backup: backups, snapshot: false } } }
  machines: { pbs: { kind: pbs, host: 192.0.2.7 } }
expect: { run: finished, guests: { 101: { packages-pending: 0, lock: none, backups: 2 } } }
