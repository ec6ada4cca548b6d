intent: A guest whose config gives it more time to shut down must get that time, be it stopped here or moved with a restart
world: three-nodes
due: [pve2]
guests:
  102: { storage: local, shutdown-time: 7m, config: { startup: 'order=1,up=30,down=900' } }
  121: { kind: lxc, on: pve2, shutdown-time: 5m, config: { startup: 'down=600' } }
config: { guests: { policy: { 102: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 }, 121: { interruptions: 2 } }
