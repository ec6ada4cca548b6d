intent: A timer run that is resumed before it has a plan must end without a change if its approval no longer fits
world: three-nodes
due: [pve2]
trigger: timer
approved: stored
config: { timer: approved-plans }
do:
  - { when: run began, kill: agent, restart-after: 60s }
  - { when: run began, guest: 130, appears-on: pve2, kind: lxc }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
