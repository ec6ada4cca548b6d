intent: The report must list what an interrupted upgrade has installed, also if the run is cancelled before the second attempt begins
world: three-nodes
due: []
nodes:
  pve2: { pending: [{ name: bash, to: 5.2.37-3 }, { name: pve-container, to: 6.0.18 }, { name: pve-manager, to: 9.1.2 }], new-kernel: 6.17.4-2-pve }
do:
  - { when: package pve-manager changes on pve2, node: pve2, does: power-cycles }
  - { when: +4m after run paused, person: holds, node: pve2, because: checking its power supply }
  - { when: +5m after run paused, person: resumes }
  - { when: +5m after run paused, only: 2nd, person: abandons }
expect:
  run: abandoned
