intent: A guest that may go down with its node must run again afterwards, also when it was started after the node was emptied
world: three-nodes
due: [pve2]
guests: { 104: { kind: qemu, name: test, on: pve2, memory: 2GiB, status: stopped, on-boot: false } }
config: { guests: { policy: { 104: leave } } }
do:
  - when: pve/pve2/upgrade started
    person: starts-guest
    guest: 104
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 0 }, 104: { interruptions: 1 } }
