intent: The timer must wait for a running backup and then carry out the approved plan
world: three-nodes
due: [pve2]
trigger: timer
approved: stored
config: { timer: approved-plans }
do:
  - { when: start, person: starts-backup, guest: 102, takes: 40m }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
