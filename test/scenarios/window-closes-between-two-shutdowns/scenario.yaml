intent: If the window closes between two shutdowns, the second guest must keep running and the first must be started again
world: three-nodes
due: [pve2]
trigger: timer
guests:
  120: { name: wiki, on: pve2, memory: 1GiB, config: { startup: order=1 } }
  121: { name: print, on: pve2, memory: 1GiB, config: { startup: order=2 } }
config: { windows: [sun 04:00-04:40], time_zone: UTC, guests: { policy: { 120: shutdown, 121: shutdown } } }
do:
  - { when: guest 121 stops, person: starts-backup, guest: 120, takes: 50m }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { 120: { running: true, interruptions: 0 }, 121: { running: true, interruptions: 1 } }
