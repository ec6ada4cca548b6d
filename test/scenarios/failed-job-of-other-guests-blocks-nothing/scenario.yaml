intent: A job that failed because its storage is off must not keep guests with a recent backup elsewhere from being patched
world: three-nodes
due: [pve2]
storages: { usb: { type: dir, content: backup, nodes: [pve3] } }
nodes: { pve2: { backup-job-failed: 1h }, pve3: { missing-storages: [usb] } }
guests: { 102: { backup: { age: 30h, storage: local } } }
config: { backups: { newest: 2d } }
expect: { run: finished, nodes: { pve2: { reboots: 1 } } }
