intent: A guest whose backup is on a storage that cannot be read must not count as backed up
world: three-nodes
due: [pve2]
storages: { usb: { type: dir, content: backup, nodes: [pve3] } }
nodes: { pve3: { missing-storages: [usb] } }
guests: { 102: { backup: { storage: usb } } }
config: { backups: { newest: 2d } }
expect: { run: blocked }
