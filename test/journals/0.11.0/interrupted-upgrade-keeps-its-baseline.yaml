intent: Damage from an interrupted upgrade must not become the baseline
world: three-nodes
due: [pve1, pve2]
storages: { scratch: { type: nfs, server: 192.0.2.5 } }
do:
  - { when: package pve-manager changes on pve2, node: pve2, does: power-cycles }
  - { when: +1m after run paused, node: pve2, loses-plugin-of: scratch }
  - { when: +4m after run paused, person: holds, node: pve2, because: checking }
  - { when: +5m after run paused, person: resumes }
  - { when: +4m after run paused, only: 2nd, person: lets-go, node: pve2 }
  - { when: +5m after run paused, only: 2nd, person: resumes }
expect: { run: paused, nodes: { pve1: { reboots: 0 } } }
