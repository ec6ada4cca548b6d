intent: A resumed run must only start a canary that has shut down late, and must not restart it again outside the window
world: three-nodes
due: []
nodes:
  pve2: { pending: [{ name: pve-container, to: 6.0.18 }] }
guests: { 150: { kind: lxc, name: test, on: pve2, memory: 1GiB, shutdown-time: 40m } }
config: { guests: { canaries: { 150: test } }, windows: [sun 04:00-04:40], time_zone: UTC }
do:
  - { when: +45m after run paused, person: resumes }
expect:
  run: finished
  guests: { 150: { running: true, interruptions: 1 } }
