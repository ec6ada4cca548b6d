intent: A backup server that does not start after its restart must be tried again before the run ends, and be open again once it runs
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
  - when: machines/vm 101 (pbs)/restart started
    guest: 101
    does: fails-to-start
  - when: +8m after machines/vm 101 (pbs)/restart started
    guest: 101
    does: starts-again
expect:
  run: finished
  guests: { each: { running: true } }
