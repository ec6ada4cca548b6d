intent: The next week's run must delete the backup of the first run, and no other
world: three-nodes
due: []
trigger: timer
weeks: 2
storages: { thin: { type: lvmthin, content: rootdir }, nas: { type: nfs, content: backup, prune-backups: keep-last=1 } }
guests:
  120:
    kind: lxc
    name: media
    on: pve2
    storage: thin
    config: { mp0: '/tank/media,mp=/media' }
    backup: { storage: nas, age: 72h }
    inside: {}
config: { guests: { policy: { 120: shutdown }, patch: { 120: { name: media, update: update-app, backup: nas } } } }
expect: { run: finished, guests: { 120: { lock: none } } }
