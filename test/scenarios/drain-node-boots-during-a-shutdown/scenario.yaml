intent: A node that boots during its drain must not count as drained until it has started its guests and they are down again.
world: three-nodes
drain: pve2
guests: { 102: { on-boot: true, shutdown-time: 1m } }
config: { guests: { policy: { 102: shutdown } } }
do:
  - { when: +10s after pve/pve2/drain started, node: pve2, does: power-cycles }
  - { when: +1h after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  guests: { 102: { running: true, at-home: true } }
