intent: A ZFS volume with an encryption key of its own must not be saved to a dataset that lacks that key, and so is not rolled back
world: empty
nodes: { pve1: { unlocked: [zfs pool/subvol-120-disk-0] } }
storages: { pool: { type: zfspool, content: 'images,rootdir' } }
guests:
  120:
    kind: lxc
    name: shop
    on: pve1
    storage: pool
    inside: { services: [nginx.service], update-command: { breaks: [nginx.service] } }
config: { guests: { patch: { 120: { name: shop, update: update } } } }
expect:
  run: finished
  guests: { 120: { running: true, lock: none, snapshots: 1 } }
  logs: ['pool/subvol-120-disk-0 has an encryption key of its own']
