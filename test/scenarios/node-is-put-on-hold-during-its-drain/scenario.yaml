intent: A node that is put on hold during its drain must still pass its own checks before it is called safe
world: three-nodes
drain: pve2
guests: { 104: { kind: qemu, name: test, on: pve2, memory: 2GiB, status: stopped, on-boot: false } }
do:
  - { when: pve/pve2/drain started, person: holds, node: pve2, because: bad disk }
  - { when: pve/pve2/drain done, person: starts-backup, guest: 104, takes: 1m }
  - { when: +1h after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  guests: { 102: { running: true, interruptions: 0, at-home: true } }
