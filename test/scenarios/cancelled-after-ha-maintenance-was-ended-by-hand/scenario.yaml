intent: A reboot that its last checks have refused must not be reported as one that has begun
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started } } }
do:
  - { when: pve/pve2/upgrade started, person: ends-maintenance, node: pve2 }
  - { when: +5m after run paused, person: abandons }
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0, maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
