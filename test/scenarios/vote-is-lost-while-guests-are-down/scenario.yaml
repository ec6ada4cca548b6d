intent: Guests that were shut down for a reboot must run again when the count of the votes refuses that reboot
world: two-nodes
due: [pve2]
quorum: { qdevice: {} }
guests: { 102: { config: { hostpci0: '0000:01:00.0' }, tags: [gpu] } }
config: { guests: { policy: { tag:gpu: shutdown } } }
do:
  - { when: guest 102 stops, qdevice: gone }
expect:
  run: paused
  pause: reboot.unsafe
  nodes: { pve2: { reboots: 0 } }
  guests: { 102: { running: true, interruptions: 1 } }
