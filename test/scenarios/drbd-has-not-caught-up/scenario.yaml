intent: The next node must not go down while DRBD on the one before has not caught up
world: three-nodes
storages: { linstor: { type: drbd, shared: true, content: 'images,rootdir' } }
guests: { 101: { storage: linstor }, 102: { storage: linstor }, 103: { storage: linstor } }
nodes: { pve3: { resync-time: 7h } }
expect:
  run: paused
  pause: rejoin.deadline
  nodes: { pve2: { reboots: 0 } }
