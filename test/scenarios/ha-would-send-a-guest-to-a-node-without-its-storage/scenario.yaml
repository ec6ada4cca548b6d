intent: A storage that no guest on a node uses must still block the run if the HA manager would send one there that does
world: three-nodes
due: [pve1, pve2]
storages: { scratch: { type: nfs, server: 10.99.0.200 } }
guests:
  102: { storage: scratch, ha: { state: started } }
do: [{ when: start, node: pve1, loses-storage: scratch }]
expect:
  run: blocked
  guests: { each: { running: true, interruptions: 0, at-home: true } }
