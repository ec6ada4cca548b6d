intent: The guests of a single node must be shut down for the drain, and the message must say that they start when it boots
world: lone-node
drain: pve1
config: { guests: { policy: { all: shutdown } } }
guests: { 120: { on-boot: false } }
do:
  - { when: +5m after run drained, node: pve1, does: power-cycles }
  - { when: +1h after run drained, person: undrains, node: pve1 }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 1 } }
