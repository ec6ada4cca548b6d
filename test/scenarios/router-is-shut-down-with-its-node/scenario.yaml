intent: A node whose clock cannot be synchronised while a guest is stopped that may be the router must be whole all the same, as only then that guest is started
world: three-nodes
due: [pve2]
guests: { 102: { name: router, on-boot: false, config: { hostpci0: '0000:01:00.0' }, tags: [router] } }
config: { guests: { policy: { tag:router: shutdown } } }
do:
  - when: pve2 is asked to reboot
    node: pve2
    does: returns-with-a-wrong-clock
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
