intent: Five nodes with HA guests, containers and a guest on a local disk must be patched, and only what policy allows may stop
world: five-nodes
config: { guests: { policy: { 111: shutdown } } }
expect:
  run: finished
  nodes: { each: { packages-pending: 0, maintenance: false, member: true }, pve5: { reboots: 0 } }
  guests:
    each: { running: true, at-home: true }
    101: { interruptions: 0 }
    103: { interruptions: 0 }
    112: { interruptions: 0 }
