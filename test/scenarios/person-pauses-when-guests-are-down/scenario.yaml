intent: Guests that were shut down for a reboot must run again while a person who asked for a pause thinks it over
world: three-nodes
due: [pve2]
guests: { 102: { config: { hostpci0: '0000:01:00.0' }, tags: [gpu] } }
config: { guests: { policy: { tag:gpu: shutdown } } }
do:
  - { when: guest 102 stops, person: pauses }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true } }
