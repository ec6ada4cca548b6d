intent: Where unattended-upgrades is active on what is patched, the plan must say so, and leave it as it is
world: three-nodes
due: [pve2]
nodes: { pve2: { installed: { unattended-upgrades: '2.12' } } }
guests:
  110:
    kind: lxc
    name: dns1
    on: pve1
    inside: { installed: { unattended-upgrades: '2.12' }, pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }] }
config: { guests: { patch: { 110: { name: dns1, snapshot: false } } } }
expect: { run: finished, nodes: { pve2: { reboots: 1 } } }
