intent: A machine whose node loses power in the middle of its upgrade must be patched to the end, be restarted for what was installed since, and be open again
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
expect:
  run: finished
