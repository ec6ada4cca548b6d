intent: A guest that somebody starts a moment before the reboot, when nothing of it is broadcast yet, must not go down with its node
world: three-nodes
due: [pve2]
nodes: { pve3: { installed: { pve-qemu-kvm: 10.1.2-4 } } }
guests: { 104: { kind: qemu, name: test, on: pve2, memory: 2GiB, status: stopped, on-boot: false } }
do:
  - when: pve/pve2/upgrade done
    person: starts-guest
    guest: 104
  - when: +10m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
