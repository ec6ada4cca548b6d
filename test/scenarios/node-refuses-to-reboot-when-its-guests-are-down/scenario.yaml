intent: Guests that were shut down for a reboot must run again when the node does not obey the order
world: three-nodes
due: [pve2]
guests: { 102: { config: { hostpci0: '0000:01:00.0' }, tags: [gpu] } }
config: { guests: { policy: { tag:gpu: shutdown } } }
do:
  - { when: pve/pve2/upgrade done, node: pve2, does: blocks-its-reboot }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true } }
