intent: After a dbus update the node must boot normally, and the plan must say so beforehand
world: empty
config: { reboot_by: soft }
nodes:
  pve1: {}
  pve2: { zfs: absent, pending: [{ name: dbus, from: 1.16.2-2, to: 1.16.2-3 }] }
  pve3: {}
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
