intent: A guest that was stopped for its node must start again once there is quorum, and not be left down because it was gone for a minute
world: three-nodes
due: [pve1]
guests:
  101: { on-boot: false, config: { startup: order=2 } }
  111: { name: dns, on: pve1, on-boot: false, memory: 1GiB, start-time: 10s, config: { startup: order=1 } }
config: { guests: { policy: { 101: shutdown, 111: shutdown } } }
do:
  - when: pve/pve1/return started
    node: pve1
    link: cut
  - when: +60s after pve/pve1/return started
    node: pve1
    link: mended
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 101: { interruptions: 1 }, 111: { interruptions: 1 } }
