intent: A container with a bind mount must go back to its backup on request, and keep every volume that the backup lacks
world: empty
nodes: { pve1: {} }
storages: { thin: { type: lvmthin, content: 'images,rootdir' }, tank: { type: zfspool, content: 'images,rootdir' }, usb: { type: dir, content: backup } }
guests:
  120:
    kind: lxc
    name: films
    on: pve1
    storage: thin
    backup: none
    config:
      mp0: /mnt/media,mp=/media
      mp1: tank:subvol-120-disk-0,mp=/srv/db,backup=1,size=4G
      mp2: tank:subvol-120-disk-1,mp=/cache,size=100G
      unused0: thin:vm-120-disk-1
    inside: { services: [jellyfin.service], pending: [{ name: jellyfin, from: '1', to: '2' }] }
config: { guests: { patch: { 120: { name: films, snapshot: if-possible, backup: usb } } } }
do:
  - { when: +1h after run finished, person: rolls-back, guest: 120 }
expect: { run: finished, guests: { 120: { running: true, lock: none } } }
