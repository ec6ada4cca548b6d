intent: A rollback that ends the replaced run's HA maintenance must check the container that HA restarts for that
world: three-nodes
due: [pve2]
guests: { 120: { kind: lxc, name: wiki, on: pve2, ha: {}, inside: {} } }
config: { guests: { policy: { all: migrate }, patch: { 120: wiki } } }
do:
  - { when: start, regression: logs-error, kernel: 6.17.4-2-pve, after: 1s, says: 'e1000e: Detected Hardware Unit Hang' }
  - { when: +1m after run paused, guest: 120, restarts-without: resolver }
  - { when: +5m after run paused, person: rolls-back, node: pve2 }
expect: { run: finished }
