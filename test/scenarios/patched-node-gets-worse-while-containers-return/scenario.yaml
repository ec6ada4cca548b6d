intent: No further container must be restarted onto a patched node that has got worse since its verification
world: three-nodes
due: [pve2]
storages: { scratch: { type: nfs, server: 10.99.0.200 } }
guests:
  121: { kind: lxc, name: app1, on: pve2, memory: 1GiB }
config: { limits: { moves_at_once: 1 } }
do:
  - { when: +2s after pve/pve2/return started, node: pve2, loses-storage: scratch }
expect: { run: paused, guests: { each: { running: true }, 121: { interruptions: 1, at-home: false } } }
