intent: A power failure during the temporary snapshot of a backup must leave the container running and unlocked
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
  - { when: +1s after backup of guest 120 begins, node: pve2, does: power-cycles }
expect: { run: finished, guests: { 120: { running: true, lock: none } } }
