intent: A run that is killed while lists are refreshed in a later maintenance window must install what they have by then
world: three-nodes
due: [pve2, pve3]
config: { windows: [sun 04:00-04:04, sun 05:00-09:00], time_zone: UTC, guests: { policy: { all: shutdown } } }
do:
  - { when: +1h after run paused, person: resumes }
  - { when: pve/pve2/refresh started, only: 2nd, kill: agent, restart-after: 1m }
  - { when: +10s after pve/pve2/refresh started, only: 2nd, apt: repository-moves, on: [pve2, pve3], packages: [{ name: pve-manager, to: 9.9.9 }] }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
