intent: A storage that a node has never had, and that none of its guests uses, must not keep the timer from patching it
world: home-nodes
trigger: timer
due: [pve3]
storages: { local-zfs: { type: zfspool, content: 'images,rootdir', nodes: [pve3] } }
nodes:
  pve3: { missing-storages: [local-lvm], zfs: healthy }
guests:
  105: { storage: local-zfs }
  106: { storage: local-zfs }
config: { guests: { policy: { all: shutdown } } }
do: [{ when: start, node: pve3, returns-without-storage: local-lvm }]
expect:
  run: finished
  nodes: { pve3: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
