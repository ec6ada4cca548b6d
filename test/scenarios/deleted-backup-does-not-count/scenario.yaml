intent: A backup that was removed from its storage must not count, although its log is still there
world: three-nodes
due: [pve2]
guests: { 102: { backup: { deleted: true } } }
config: { backups: { newest: 2d } }
expect: { run: blocked }
