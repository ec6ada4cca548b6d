intent: Guests that were shut down for a reboot must run again when another node goes offline right before it, and go down once more when the run goes on
world: three-nodes
due: [pve2]
guests: { 102: { config: { hostpci0: '0000:01:00.0' }, tags: [gpu] } }
config: { guests: { policy: { tag:gpu: shutdown } } }
do:
  - { when: guest 102 stops, node: pve3, does: down }
  - { when: +10m after run paused, node: pve3, does: switched-on }
  - { when: +15m after run paused, person: resumes }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { 102: { running: true, interruptions: 2 } }
