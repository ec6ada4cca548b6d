intent: An HA guest that was stopped for its node, and that somebody takes out of HA meanwhile, must start again
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started }, on-boot: false }, 104: { on: pve1, memory: 2GiB, ha: { state: started } } }
config: { guests: { policy: { 102: shutdown } } }
do:
  - when: pve2 goes down
    guest: 102
    does: is-taken-out-of-ha
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
