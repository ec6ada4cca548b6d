intent: A backup server that has lost a service must not be rolled back once a client is writing a backup to it
world: empty
own-node: pve1
name: home
nodes:
  pve1: {}
guests:
  100:
    kind: qemu
    name: pbs
    on: pve1
    config: { agent: '1' }
    inside:
      product: pbs
      pending: [{ name: proxmox-backup-server, from: 4.0.20-1, to: 4.1.0-1 }, { name: proxmox-kernel-6.17.4-1-pve-signed, to: 6.17.4-1 }]
      services: [proxmox-backup.service, proxmox-backup-proxy.service, postfix.service]
      loses-services: [postfix.service]
      stores: { tank: '' }
      work: [{ task: backup, of: 'tank:host/laptop', after: 180s, for: 10m }]
config:
  machines: { backup: { kind: pbs, vmid: 100, name: pbs, snapshot: true } }
expect: { run: finished }
