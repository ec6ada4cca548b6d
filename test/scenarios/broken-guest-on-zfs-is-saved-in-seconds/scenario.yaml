intent: A large guest on ZFS must be saved within seconds and without a backup storage, also its volume outside the backups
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
expect:
  run: finished
  guests: { 120: { running: true, lock: none, snapshots: 1 } }
  takes: [{ from: 'save-state: started', to: 'save-state: done', between: [1s, 15s] }]
