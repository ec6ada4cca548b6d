intent: A run that is cancelled while it waits for a lost guest must end as cancelled, and name that guest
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
config: { machines: { backup: { kind: pbs, vmid: 101, name: pbs, snapshot: false } } }
do:
  - when: machines/vm 101 (pbs)/upgrade started
    node: pve2
    does: power-cycles
  - when: machines/vm 101 (pbs)/upgrade started
    guest: 101
    does: fails-to-start
  - when: +5m after machines/vm 101 (pbs)/upgrade started
    person: stops
expect:
  run: abandoned
  guests: { 101: { running: false } }
