intent: A node must be reported as failed if its interrupted upgrade has installed a rejected version, although the rest of its turn is skipped
world: three-nodes
due: []
nodes:
  pve2: { pending: [{ name: bash, to: 5.2.37-3 }, { name: pve-container, to: 6.0.18 }, { name: pve-manager, to: 9.1.2 }], new-kernel: 6.17.4-2-pve }
do:
  - { when: apt upgrade begins on pve2, person: rejects, package: bash, version: 5.2.37-3 }
  - { when: package pve-manager changes on pve2, node: pve2, does: power-cycles }
  - { when: +4m after run paused, person: holds, node: pve2, because: checking its power supply }
  - { when: +5m after run paused, person: resumes }
  - { when: +5m after run paused, only: 2nd, person: resumes }
expect:
  run: finished
