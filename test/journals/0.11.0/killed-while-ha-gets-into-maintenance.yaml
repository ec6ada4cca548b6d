intent: A run killed before the HA manager has taken up the maintenance must still return it in the end
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started } } }
do:
  - when: pve/pve2/maintenance-on started
    kill: agent
    restart-after: 5m
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
