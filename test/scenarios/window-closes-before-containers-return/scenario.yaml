intent: Containers must not be restarted for their return after the window has closed, and must return in the next one
world: three-nodes
due: [pve2]
guests:
  121: { kind: lxc, name: app1, on: pve2, memory: 1GiB }
config: { windows: ['sun 04:00-04:45', 'sun 14:00-15:30'], time_zone: UTC }
do:
  - { when: pve/pve2/rejoin started, clock: jumps, by: 50m }
  - { when: +552m after run paused, person: lets-timer-start }
expect: { run: finished, guests: { each: { running: true, at-home: true }, 121: { interruptions: 2 } } }
