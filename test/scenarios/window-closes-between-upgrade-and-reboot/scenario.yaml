intent: A node that a backup keeps from rebooting within its window must be rebooted in the next one, with the packages that it has
world: three-nodes
due: [pve2]
trigger: timer
guests: { 120: { on: pve2, status: stopped } }
config: { windows: ['sun 04:00-04:45', 'sun 14:00-15:30'], time_zone: UTC }
do:
  - { when: package libc6 changes on pve2, person: starts-backup, guest: 120, takes: 3h }
  - { when: +5h after start, apt: repository-moves, on: [pve2], packages: [{ name: curl, to: '9' }] }
  - { when: +600m after start, person: lets-timer-start }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
  guests: { each: { running: true, at-home: true } }
