intent: A guest that was asked to shut down for a node that is given up meanwhile must run again
world: three-nodes
due: [pve2]
guests:
  102: { shutdown-time: 5m, config: { startup: 'down=900' } }
  112: { on: pve2, name: deaf, memory: 2GiB, shutdown-time: never }
config: { drain: always, limits: { failed_nodes: 1 }, attempts: { guest: 1 }, guests: { policy: { 102: shutdown, 112: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
  guests: { each: { running: true, at-home: true } }
