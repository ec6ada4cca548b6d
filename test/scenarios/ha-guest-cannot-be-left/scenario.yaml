intent: A policy that lets an HA guest go down with its node must keep the run from starting, because the HA manager does not
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started } } }
config: { guests: { policy: { 102: leave } } }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
  guests: { each: { running: true, interruptions: 0 } }
