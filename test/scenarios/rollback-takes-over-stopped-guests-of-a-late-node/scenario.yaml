intent: Guests that were shut down for a reboot must not be started on the bad kernel only to be stopped again for its rollback
world: three-nodes
approved: shown
only: [pve2]
guests:
  102: { ha: { state: started } }
  110: { kind: qemu, name: media, on: pve2, memory: 2GiB, on-boot: false, ha: { state: started } }
  111: { kind: qemu, name: print, on: pve2, memory: 1GiB, on-boot: false }
config: { guests: { policy: { '110': shutdown, '111': shutdown } } }
do:
  - { when: pve2 is asked to reboot, node: pve2, returns-after: 40m }
  - { when: +20m after run paused, person: rolls-back, node: pve2 }
expect:
  run: finished
  nodes: { pve2: { reboots: 2, kernel: 6.14.11-4-pve, maintenance: false } }
  guests: { 102: { running: true, interruptions: 0, at-home: true }, 110: { running: true, interruptions: 1 }, 111: { running: true, interruptions: 1 } }
