intent: A rollback must not mistake the report of an LRM that the paused run has blocked for somebody else's maintenance
world: three-nodes
only: [pve2]
guests:
  110: { kind: qemu, name: media, on: pve2, memory: 2GiB, on-boot: false, ha: { state: started } }
config: { guests: { policy: { '110': shutdown } } }
do:
  - { when: start, regression: fails-unit, unit: pveproxy, kernel: 6.17.4-2-pve }
  - { when: +9m after pve/pve2/rejoin started, node: pve2, link: cut }
  - { when: +5m after run paused, node: pve2, link: mended }
  - { when: +50m after run paused, person: rolls-back, node: pve2 }
expect:
  run: finished
  nodes: { pve2: { reboots: 2, kernel: 6.14.11-4-pve, maintenance: false } }
  guests: { each: { running: true, at-home: true } }
