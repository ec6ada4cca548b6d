intent: A container that the HA manager has moved away and back while no process was watching must be reported as interrupted
world: three-nodes
due: [pve2]
guests: { 121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB, ha: { state: started } } }
do:
  - { when: pve/pve2/maintenance-on done, person: terminates }
  - { when: +5m after run paused, person: ends-maintenance, node: pve2 }
  - { when: +15m after run paused, person: abandons }
expect:
  run: abandoned
  guests: { 121: { interruptions: 2 }, each: { running: true, at-home: true } }
