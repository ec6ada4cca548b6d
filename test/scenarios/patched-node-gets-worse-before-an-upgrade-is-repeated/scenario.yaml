intent: An upgrade that has installed nothing must not be repeated after a patched node has got worse
world: three-nodes
due: [pve3, pve2]
config: { attempts: { upgrade: 1 } }
do:
  - { when: pve/pve2/drain done, call: fails, host: pve2, command: systemd-run, as: unreachable }
  - { when: run paused, node: pve3, loses-storage: shared }
  - { when: +10m after run paused, person: resumes }
expect:
  run: paused
  pause: check.blocked
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
