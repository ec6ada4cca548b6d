intent: An HA guest that was shut down and does not start on its patched node must count as a failed return, although HA starts it elsewhere
world: three-nodes
due: [pve2, pve1]
guests:
  121: { kind: qemu, name: app, on: pve2, memory: 1GiB, ha: { state: started } }
config: { guests: { policy: { '121': shutdown } } }
do:
  - { when: pve2 rejoins, guest: 121, fails-to-start-on: pve2 }
expect: { run: paused, pause: return.failed, nodes: { pve1: { reboots: 0 } }, guests: { each: { running: true } } }
