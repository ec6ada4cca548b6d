intent: A run that is killed during an update command must wait for that command instead of starting it again
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: wiki
    on: pve2
    memory: 1GiB
    inside:
      update-command: { for: 5m }
config: { guests: { patch: { 120: { name: wiki, snapshot: true, update: update } } } }
do:
  - { when: +30s after guests/ct 120 (wiki)/update-app started, kill: agent, restart-after: 60s }
expect: { run: finished, guests: { 120: { running: true, interruptions: 0 } } }
