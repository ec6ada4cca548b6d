intent: An HA guest that was shut down for a reboot must start on its own node, although HA would choose an emptier one
world: three-nodes
due: [pve2]
crs: ha-rebalance-on-start=1
guests:
  102: { ha: { state: started }, on-boot: false }
config: { guests: { policy: { 102: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, maintenance: false } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
