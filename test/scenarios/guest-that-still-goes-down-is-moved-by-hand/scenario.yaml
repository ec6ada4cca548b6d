intent: A VM that was asked to shut down and is moved by a person while it still does must run in the end, or be named
world: three-nodes
due: [pve2]
guests: { 102: { shutdown-time: 22m, on-boot: false } }
config: { guests: { policy: { 102: shutdown } } }
do:
  - { when: +1m after run paused, guest: 102, is-moved-to: pve3 }
  - { when: +2m after run paused, person: resumes }
expect:
  run: finished
  guests: { each: { running: true } }
