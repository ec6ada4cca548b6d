intent: A container without snapshots on proxroll's node must be frozen for its backup, also if its owner has a recent one
world: lone-node
due: []
storages: { usb: { type: dir, content: backup } }
guests:
  120: { kind: lxc, name: files, on: pve1, storage: local, without-snapshots: true, backup: none, inside: &due { pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }] } }
  121: { kind: lxc, name: wiki, on: pve1, storage: local, without-snapshots: true, backup: { storage: usb, age: 2h }, inside: *due }
  122: { kind: lxc, name: idle, on: pve1, storage: local, without-snapshots: true, backup: none, inside: {} }
config: { guests: { patch: { files: &protected { snapshot: if-possible, backup: usb }, wiki: *protected, idle: *protected } } }
expect: { run: finished, guests: { 120: { packages-pending: 0, lock: none, backups: 1 }, 121: { packages-pending: 0, backups: 2 }, 122: { backups: 0 } } }
