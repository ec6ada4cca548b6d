intent: A VM that was carried home while it was down, and that its node starts as that boots, must be found at home and not called lost
world: three-nodes
due: [pve2]
config: { guests: { policy: { 102: restart } } }
do:
  - { when: +10s after pve/pve2/return started, kill: agent, restart-after: 5m }
  - when: +12s after pve/pve2/return started
    node: pve2
    does: power-cycles
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
