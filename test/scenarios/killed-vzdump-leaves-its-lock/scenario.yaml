intent: If vzdump is killed, the run must remove its lock, and must not patch the guest
world: three-nodes
due: []
storages: { thin: { type: lvmthin, content: rootdir }, nas: { type: nfs, content: backup, prune-backups: keep-last=1 } }
guests:
  120:
    kind: lxc
    name: media
    on: pve2
    storage: thin
    config: { mp0: '/tank/media,mp=/media' }
    backup: { storage: nas, age: 72h }
    inside: { pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }] }
config: { guests: { policy: { 120: shutdown }, patch: { 120: { name: media, snapshot: if-possible, backup: nas } } } }
do:
  - { when: start, guest: 120, next-backup: is-killed }
expect: { run: finished, guests: { 120: { lock: none } } }
