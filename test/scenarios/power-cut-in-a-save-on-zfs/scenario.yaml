intent: A power cut in a save on ZFS must leave the guest with its data, and nothing of the half save
world: empty
nodes: { pve1: {} }
storages: { pool: { type: zfspool, content: 'images,rootdir' } }
guests:
  120:
    kind: lxc
    name: shop
    on: pve1
    storage: pool
    on-boot: true
    config: { mp0: 'pool:subvol-120-disk-1,mp=/data,backup=0,size=500G' }
    inside: { services: [nginx.service], update-command: { breaks: [nginx.service] } }
config: { guests: { patch: { 120: { name: shop, update: update } } } }
do:
  - { when: '+3s after guests/ct 120 (shop)/save-state started', node: pve1, does: power-cycles }
expect: { run: finished, guests: { 120: { running: true, lock: none } }, logs: ['was not rolled back automatically'] }
