intent: A run must not go on, or report success, when the backup server that it moved serves its storage to no node any more
world: three-nodes
due: [pve2, pve1]
guests:
  130:
    kind: lxc
    name: keeper
    on: pve2
    memory: 2GiB
    inside: { product: pbs, services: [proxmox-backup.service, proxmox-backup-proxy.service], stores: { shelf: '' } }
storages: { nightly: { type: pbs, server: 10.98.0.130 } }
config: { machines: { backup: { kind: pbs, vmid: 130, name: keeper } } }
do:
  # The container starts at home before its network is ready, so the share with the datastore is not mounted.
  - { when: guest 130 stops, only: 2nd, node: pve1, loses-storage: nightly }
  - { when: guest 130 stops, only: 2nd, node: pve2, loses-storage: nightly }
  - { when: guest 130 stops, only: 2nd, node: pve3, loses-storage: nightly }
expect: { run: paused, pause: guest.unresponsive }
