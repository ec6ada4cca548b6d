intent: A rollback must reject and pin, but not reboot a node outside the cluster until its guests are shut down
world: three-nodes
only: [pve2]
guests: { 102: { on-boot: true } }
do:
  - { when: start, regression: stays-outside-the-cluster, kernel: 6.17.4-2-pve, after: 30m }
  - { when: +1h after run finished, person: rolls-back, node: pve2 }
  - { when: +10m after run paused, person: stops-guest, guest: 102 }
  - { when: +15m after run paused, person: resumes }
expect:
  run: finished
  nodes: { pve2: { reboots: 2, kernel: 6.14.11-4-pve, default-kernel: 6.14.11-4-pve } }
  guests: { each: { running: true, at-home: true } }
