intent: A pause must suspect the new kernel and offer its rollback, also if a power cut has booted it instead of the run
world: three-nodes
due: [pve1, pve2]
config: { nodes: { pve2: { reboot: never } } }
do:
  - { when: start, regression: fails-unit, kernel: 6.17.4-2-pve, unit: pveproxy }
  - { when: pve/pve2/rejoin done, person: pauses }
  - { when: +1m after run paused, node: pve2, does: power-cycles }
  - { when: +10m after run paused, person: resumes }
expect:
  run: paused
  nodes: { pve1: { reboots: 0 } }
