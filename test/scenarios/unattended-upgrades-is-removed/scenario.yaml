intent: unattended-upgrades must be removed from nodes and guests that are patched where the configuration says so, and from no others
world: three-nodes
due: [pve2]
nodes: { pve1: { installed: { unattended-upgrades: '2.12' } }, pve2: { installed: { unattended-upgrades: '2.12' } } }
guests:
  110:
    kind: lxc
    name: dns1
    on: pve1
    inside: { services: [unattended-upgrades.service], installed: { unattended-upgrades: '2.12' }, pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }] }
config: { unattended_upgrades: remove, guests: { patch: { 110: { name: dns1, snapshot: false } } } }
expect: { run: finished, nodes: { pve2: { reboots: 1 } } }
