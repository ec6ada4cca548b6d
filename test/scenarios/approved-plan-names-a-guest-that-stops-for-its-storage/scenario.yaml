intent: A guest on another node that is shut down for its storage server must be part of the approved plan
world: three-nodes
due: [pve2]
approved: shown
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: nas, on: pve2, storage: local }
  101: { storage: tank }
config: { nodes: { pve1: { patch: false }, pve3: { patch: false } }, guests: { policy: { all: shutdown } } }
expect:
  run: finished
  guests: { 101: { running: true, interruptions: 1 } }
