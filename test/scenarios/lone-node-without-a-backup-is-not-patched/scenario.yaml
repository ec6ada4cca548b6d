intent: With a condition for backups, a node must not be patched without them, even if it is neither emptied nor rebooted
world: lone-node
guests: { 101: { backup: { failed: true } } }
config: { backups: { newest: 2d } }
expect: { run: blocked }
