intent: A node that has booted since its drain must not be called safe while it has yet to start its guests
world: three-nodes
drain: pve2
guests:
  110: { name: router, on: pve2, storage: local, on-boot: true, config: { startup: 'order=1,up=90' } }
  111: { name: late, on: pve2, storage: local, on-boot: true, config: { startup: 'order=2' } }
config: { guests: { policy: { 110: leave, 111: shutdown } } }
do:
  - { when: pve/pve2/drain done, node: pve2, does: power-cycles }
expect:
  run: paused
  pause: reboot.unsafe
  guests: { each: { running: true } }
