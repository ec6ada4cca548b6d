intent: Backups that fail for two containers must not keep the containers with snapshots from being patched
world: empty
nodes: { pve1: { memory: 32GiB } }
storages:
  local-lvm: { type: lvmthin, content: 'images,rootdir' }
  nas: { type: nfs, shared: true, content: backup }
config:
  guests: { patch: { 'type:ct': { snapshot: if-possible, backup: nas } } }
guests:
  101: { kind: lxc, name: media, on: pve1, memory: 1GiB, storage: local-lvm, backup: none, config: { mp0: '/mnt/data/media,mp=/media' }, inside: { pending: &p [{ name: tzdata, from: 2026a-0+deb13u1, to: 2026b-0+deb13u1 }] } }
  102: { kind: lxc, name: photos, on: pve1, memory: 1GiB, storage: local-lvm, backup: none, config: { mp0: '/mnt/data/photos,mp=/photos' }, inside: { pending: *p } }
  103: { kind: lxc, name: proxy, on: pve1, memory: 1GiB, storage: local-lvm, inside: { pending: *p } }
  104: { kind: lxc, name: vault, on: pve1, memory: 1GiB, storage: local-lvm, inside: { pending: *p } }
do:
  - { when: start, guest: 101, next-backup: fails }
  - { when: start, guest: 102, next-backup: fails }
expect:
  run: finished
  guests: { 103: { packages-pending: 0 }, 104: { packages-pending: 0 } }
