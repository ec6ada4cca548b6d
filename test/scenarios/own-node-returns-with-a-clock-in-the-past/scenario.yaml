intent: An own node that comes back with a clock of yesterday, because only the router on it leads to a time server, must start that router and finish the run
world: three-nodes
due: [pve1]
guests: { 101: { name: router, on-boot: false, config: { hostpci0: '0000:01:00.0' }, tags: [router] } }
config: { guests: { policy: { tag:router: shutdown } } }
do:
  - when: pve1 is asked to reboot
    node: pve1
    does: returns-with-a-wrong-clock
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 101: { interruptions: 1 } }
