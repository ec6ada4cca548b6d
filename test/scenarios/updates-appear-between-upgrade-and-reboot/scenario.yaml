intent: A node that gets new updates while it waits for the window of its reboot must not be reported as fully patched
world: three-nodes
due: [pve2]
trigger: timer
approved: stored
config: { windows: ['sun 04:00-04:45', 'sun 14:00-16:30'], time_zone: UTC, timer: approved-plans }
do:
  - { when: package libc6 changes on pve2, clock: jumps, by: 50m }
  - { when: +1h after run paused, apt: repository-moves, on: [pve2], packages: [{ name: curl, to: '99' }] }
  - { when: +2h after run paused, person: refreshes-lists, node: pve2 }
  - { when: +552m after run paused, person: lets-timer-start }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 1 } }
