intent: A node whose security fix is not in use must not be rebooted for it, and only the run that installs it must report it, with the command that reboots the node
world: three-nodes
weeks: 2
nodes:
  pve1: { pending: [], new-kernel: 6.14.11-4-pve }
  pve2:
    pending: [{ name: libssl3t64, from: 3.5.1-1, to: 3.5.1-2, origin: 'Debian-Security:13/stable-security' }]
    new-kernel: 6.14.11-4-pve
  pve3: { pending: [], new-kernel: 6.14.11-4-pve }
expect:
  run: finished
  nodes: { pve2: { reboots: 0, packages-pending: 0 } }
