intent: The next node must wait for a DRBD resync, even if that takes longer than a node has to rejoin
world: three-nodes
due: [pve2, pve3]
nodes: { pve3: { resync-time: 45m } }
storages: { linstor: { type: drbd, shared: true, content: 'images,rootdir' } }
guests: { 102: { storage: linstor } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 1 } }
  guests: { each: { running: true, at-home: true } }
