intent: A backup server that proxroll may not enter must still serve its storage after its restart
world: three-nodes
due: [pve2, pve1]
guests:
  130: { kind: lxc, name: keeper, on: pve2, memory: 2GiB, inside: {} }
storages: { nightly: { type: pbs, server: 10.98.0.130 } }
do:
  - { when: pve/pve2/drain done, guest: 130, restarts-without: storages }
expect: { run: paused, pause: guest.unresponsive }
