intent: When the own node comes back after its peers gave up on it the run must go on and put right what is left
world: three-nodes
due: [pve1]
guests: { 102: { ha: { state: started } } }
do:
  - when: pve1 is asked to reboot
    node: pve1
    returns-after: 2h
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
