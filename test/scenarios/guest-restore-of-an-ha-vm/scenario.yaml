intent: An HA VM with a raw disk must be restored outside HA, and be handed back
world: empty
nodes: { pve1: {}, pve2: {}, pve3: {} }
storages: { shared: { type: nfs, content: 'images,backup' } }
guests:
  120:
    name: shop
    on: pve2
    storage: shared
    backup: none
    without-snapshots: true
    ha: { state: started }
    config: { agent: '1', ide2: 'shared:120/vm-120-cloudinit.raw,media=cdrom', scsi1: 'shared:120/vm-120-disk-1.raw,backup=0,size=50G' }
    inside: { services: [nginx.service], pending: [{ name: app, from: '1', to: '2' }] }
config: { guests: { patch: { 120: { name: shop, snapshot: if-possible, backup: shared } } } }
do:
  - { when: +1h after run finished, person: rolls-back, guest: 120 }
expect: { run: finished, guests: { 120: { running: true, lock: none } } }
