intent: Guests that were stopped for a node must run again when the run pauses before the node reboots
world: three-nodes
due: [pve2]
guests:
  104: { on: pve2, memory: 2GiB, ha: { state: started } }
  105: { on: pve2, memory: 3GiB }
  106: { on: pve2, memory: 3GiB, shutdown-time: never }
config: { guests: { policy: { 104: shutdown, 105: shutdown, 106: shutdown } } }
expect:
  run: paused
  pause: drain.refused
  nodes: { pve2: { reboots: 0, maintenance: false } }
  guests: { each: { running: true } }
