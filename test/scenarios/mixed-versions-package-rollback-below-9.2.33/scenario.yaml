intent: A rollback of pve-manager to a version without uids must warn of that, and must not try to bring back a guest that has one
world: three-nodes
approved: shown
due: []
nodes:
  pve2: &node { pending: [{ name: pve-manager, from: 9.2.11, to: 9.3.1, older: [9.2.11] }] }
  pve3: *node
guests:
  104: { kind: qemu, name: shop, on: pve2, memory: 2GiB, ha: { state: started }, config: { uid: aaaabbbbccccddddeeee } }
config: { drain: always }
do:
  - { when: +1h after run finished, person: rolls-back, node: pve2, package: pve-manager }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0 }, 102: { at-home: false }, 104: { at-home: false } }
