intent: With timer approved-plans, the timer must not install packages that nobody has seen when it resumes a run in the next window
world: three-nodes
due: [pve2, pve3]
config: { timer: approved-plans, windows: ['sun 04:00-04:30', 'sun 14:00-14:30'], time_zone: UTC, deadlines: { run: 60 } }
do:
  - { when: pve3 goes down, node: pve3, returns-after: 15m }
  - { when: +5h after run paused, apt: repository-moves, on: [pve1, pve2, pve3], packages: [{ name: pve-manager, to: 9.9.9 }] }
  - { when: +586m after run paused, person: lets-timer-start }
expect:
  run: paused
  pause: plan.moved
  nodes: { pve2: { reboots: 0 } }
