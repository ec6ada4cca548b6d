intent: When a power cut leaves a guest locked and down that HA was moving off the node the run must say so after minutes, not wait for hours
world: three-nodes
due: [pve2]
guests:
  102: { ha: { state: started } }
do:
  - when: guest 102 half migrated
    node: pve2
    does: power-cycles
expect:
  run: paused
  pause: guest.lost
  takes: [{ from: 'lost power', to: 'run paused', between: [2m, 10m] }]
