intent: Guests must not be left running on a NAS VM that the run has asked to shut down
world: three-nodes
due: [pve2]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local, shutdown-time: 16m }
  101: { storage: tank }
config: { guests: { policy: { 101: shutdown, 110: shutdown } } }
do:
  - { when: +3h after run paused, person: resumes }
expect:
  run: finished
  guests: { each: { running: true }, 101: { interruptions: 1 } }
