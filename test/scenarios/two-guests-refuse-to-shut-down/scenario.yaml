intent: Where guests refuse to shut down for a reboot, all of them must be named, and one that obeyed must run again soon
world: three-nodes
due: [pve2]
guests:
  102: { config: { hostpci0: '0000:01:00.0' }, tags: [gpu] }
  112: { name: files, on: pve2, tags: [gpu], config: { startup: order=1 } }
  113: { name: wiki, on: pve2, tags: [gpu], config: { startup: order=1 } }
config: { guests: { policy: { tag:gpu: shutdown } } }
do:
  - { when: start, guest: 113, does: ignores-shutdown }
  - { when: start, guest: 112, does: ignores-shutdown }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true } }
