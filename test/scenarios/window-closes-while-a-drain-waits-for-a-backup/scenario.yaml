intent: A drain that is still waiting for a container when the window closes must pause, and leave the container running
world: three-nodes
due: [pve2]
trigger: timer
guests: { 120: { kind: lxc, name: wiki, on: pve2, memory: 1GiB } }
config: { windows: [sun 04:00-04:40], time_zone: UTC }
do:
  - { when: pve/pve2/drain started, person: starts-backup, guest: 120, takes: 50m }
expect:
  run: paused
  guests: { 120: { running: true, interruptions: 0 } }
