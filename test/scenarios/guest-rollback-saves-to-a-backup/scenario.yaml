intent: A verified update on both ZFS and LVM-thin must go back on request, after a backup of the stopped guest
world: empty
nodes: { pve1: {} }
storages: { pool: { type: zfspool, content: 'images,rootdir' }, thin: { type: lvmthin, content: 'images,rootdir' }, usb: { type: dir, content: backup } }
guests:
  120: { kind: lxc, name: shop, on: pve1, storage: pool, config: { mp0: 'thin:vm-120-disk-1,mp=/srv,backup=1,size=1G' }, inside: { services: [nginx.service], pending: [{ name: app, from: '1', to: '2' }] } }
config: { keep_snapshot_days: 3, guests: { patch: { 120: { name: shop, snapshot: true, backup: usb } } } }
do:
  - { when: +1h after run finished, person: rolls-back, guest: 120 }
expect: { run: finished, guests: { 120: { running: true, lock: none, backups: 2 } } }
