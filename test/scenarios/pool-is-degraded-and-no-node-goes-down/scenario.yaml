intent: A degraded ZFS pool must not stop an update that needs neither a drain nor a reboot
world: three-nodes
due: []
nodes:
  pve2: { zfs: degraded, pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }] }
expect:
  run: finished
  nodes: { each: { reboots: 0, packages-pending: 0 } }
