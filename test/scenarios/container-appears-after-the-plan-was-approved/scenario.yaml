intent: A run with an approved plan must pause before it restarts a container that the plan does not name
world: three-nodes
due: [pve2, pve3]
approved: shown
do:
  - { when: pve3 goes down, guest: 130, appears-on: pve2, kind: lxc }
expect:
  run: paused
  pause: plan.moved
  nodes: { pve2: { reboots: 0 }, pve3: { reboots: 1 } }
  guests: { each: { running: true, interruptions: 0 } }
