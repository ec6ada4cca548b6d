intent: A kernel rollback must follow migrate-or-shutdown like a run
world: three-nodes
due: [pve2]
config: { guests: { policy: { all: migrate-or-shutdown } } }
guests:
  121: { on: pve2, name: gpu, memory: 1GiB, config: { hostpci0: '0000:01:00.0' } }
do:
  - { when: +20m after run finished, only: 1st, person: rolls-back, node: pve2 }
expect:
  run: finished
  nodes: { pve2: { kernel: 6.14.11-4-pve, reboots: 2 } }
  guests:
    102: { running: true, at-home: true, interruptions: 0 }
    121: { running: true, at-home: true, interruptions: 2 }
