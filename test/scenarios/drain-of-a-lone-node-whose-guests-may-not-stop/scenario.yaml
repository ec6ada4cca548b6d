intent: A single node must not be reported as drained if its guests have to keep running
world: lone-node
drain: pve1
expect:
  run: blocked
  guests: { each: { running: true, interruptions: 0, at-home: true } }
