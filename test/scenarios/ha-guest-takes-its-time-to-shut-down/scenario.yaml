intent: An HA guest that may be stopped must get the time that its config gives it, and never be killed
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started }, shutdown-time: 100s, config: { startup: down=600 } } }
config: { guests: { policy: { 102: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
