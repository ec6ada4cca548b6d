intent: A VM that somebody starts on the new QEMU must pause the run with advice that works, if all other nodes have the old one
world: three-nodes
due: [pve2]
guests: { 104: { kind: qemu, name: test, on: pve2, memory: 2GiB, status: stopped, on-boot: false } }
do:
  - { when: pve/pve2/upgrade done, person: starts-guest, guest: 104 }
  - { when: +5m after run paused, person: resumes }
  - { when: +5m after run paused, only: 2nd, person: edits-config, config: { guests: { policy: { 104: shutdown } } } }
  - { when: +10m after run paused, only: 2nd, person: resumes }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
