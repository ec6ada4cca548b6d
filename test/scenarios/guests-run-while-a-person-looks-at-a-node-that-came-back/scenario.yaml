intent: Guests that were shut down for a reboot must run again when their node is back, whatever a person still has to look at there
world: three-nodes
due: [pve2]
guests: { 102: { on-boot: false, config: { hostpci0: '0000:01:00.0' }, tags: [gpu] } }
config: { guests: { policy: { tag:gpu: shutdown } } }
do:
  - { when: pve2 is asked to reboot, node: pve2, returns-with-kernel-error: 'nvme nvme0: I/O 12 QID 3 timeout' }
expect:
  run: paused
  nodes: { pve2: { reboots: 1 } }
  guests: { each: { running: true } }
