intent: A cancelled run must report that the node of a stopped HA guest does not answer, and must not wait hours for it.
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started }, on-boot: false } }
config: { guests: { policy: { 102: shutdown } } }
do:
  - { when: pve2 goes down, node: pve2, does: never-returns }
  - { when: +5m after run paused, person: abandons }
expect: { run: abandoned, takes: [{ from: 'proxroll cancel', to: 'run cancelled', between: [0s, 25m] }] }
