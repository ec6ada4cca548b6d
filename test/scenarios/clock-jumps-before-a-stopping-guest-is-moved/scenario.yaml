intent: The migration of a VM that is still shutting down must not count as its restart after the clocks have jumped ahead
world: three-nodes
due: [pve2]
guests: { 102: { shutdown-time: 22m, on-boot: false } }
config: { guests: { policy: { 102: shutdown } } }
do:
  - { when: +1m after pve/pve2/stop-guests started, clock: jumps, by: 2h }
  - { when: +1m after run paused, guest: 102, is-moved-to: pve3 }
  - { when: +2m after run paused, person: resumes }
expect:
  run: finished
  guests: { each: { running: true } }
