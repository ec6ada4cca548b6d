intent: An update command breaks a guest without installing a package. The next week's run must keep that backup, and name the lost service
world: three-nodes
due: []
trigger: timer
weeks: 2
storages: { thin: { type: lvmthin, content: rootdir }, nas: { type: nfs, content: backup } }
guests:
  120:
    kind: lxc
    name: media
    on: pve2
    storage: thin
    backup: none
    inside: { services: [nginx.service], update-command: { updated-by: update-app, exit-code: 1, breaks: [nginx.service] } }
config: { guests: { policy: { 120: shutdown }, patch: { 120: { name: media, update: update-app, backup: nas, snapshot: false } } } }
do:
  - when: +3d after start
    person: edits-config
    config: { guests: { policy: { 120: shutdown }, patch: { 120: { name: media, update: update-other, backup: nas, snapshot: false } } } }
expect: { run: finished, guests: { 120: { lock: none } } }
