intent: A storage that the nodes reached through a router VM must be active again after its restart, or the run must pause
world: three-nodes
due: [pve2, pve1]
routes: [{ through: 130, to: 198.51.100.5 }]
storages: { remote: { type: nfs, server: 198.51.100.5 } }
guests:
  130: { name: gate, on: pve2, memory: 1GiB, storage: local }
  131: { name: ledger, on: pve3, memory: 1GiB, storage: remote }
config: { guests: { policy: { 130: shutdown, 131: leave } } }
do:
  - { when: guest 130 stops, node: pve1, loses-storage: remote }
  - { when: guest 130 stops, node: pve3, loses-storage: remote }
expect: { run: paused, pause: guest.unresponsive }
