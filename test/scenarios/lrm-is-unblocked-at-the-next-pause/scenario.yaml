intent: An LRM that stayed blocked because its node was offline must be started at the next pause, so that its stopped guest runs again
world: three-nodes
only: [pve2]
guests:
  110: { kind: qemu, name: media, on: pve2, memory: 2GiB, on-boot: false, ha: { state: started } }
config: { guests: { policy: { '110': shutdown } } }
do:
  - { when: start, regression: fails-unit, unit: pveproxy, kernel: 6.17.4-2-pve }
  - { when: +9m after pve/pve2/rejoin started, node: pve2, link: cut }
  - { when: +5m after run paused, node: pve2, link: mended }
  - { when: +50m after run paused, person: resumes }
expect:
  run: paused
  pause: rejoin.deadline
  nodes: { pve2: { maintenance: false } }
  guests: { each: { running: true } }
