intent: A run that finishes in spite of a request to cancel it must say why
world: three-nodes
due: [ pve2 ]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  101: { storage: tank }
  103: { storage: tank }
  110: { name: truenas, on: pve2, storage: local }
config: { guests: { policy: { 101: shutdown, 103: shutdown, 110: shutdown } } }
do: [ { when: pve2 goes down, person: stops } ]
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
  guests: { each: { running: true, at-home: true } }
