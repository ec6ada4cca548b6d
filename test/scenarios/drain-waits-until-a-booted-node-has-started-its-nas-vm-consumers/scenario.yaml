intent: While a node that has just booted starts its guests, the drain must leave the NAS VM running and say what it waits for
world: three-nodes
drain: pve2
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local, on-boot: true, config: { startup: 'order=1,up=400' } }
  102: { storage: tank, on-boot: true, shutdown-time: 1m, config: { startup: 'order=2' } }
config: { guests: { policy: { all: shutdown } }, deadlines: { drain: 5 } }
do:
  - { when: +8s after pve/pve2/drain started, node: pve2, does: power-cycles }
  - { when: +9s after pve/pve2/drain started, node: pve2, link: cut }
  - { when: +150s after pve/pve2/drain started, node: pve2, link: mended }
expect:
  run: paused
  pause: drain.deadline
  guests: { each: { running: true } }
