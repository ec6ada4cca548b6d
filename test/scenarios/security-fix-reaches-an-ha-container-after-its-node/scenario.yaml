intent: A container under HA that gets a security fix after its node's reboot must be restarted for it
world: three-nodes
due: [pve2]
guests:
  122:
    kind: lxc
    name: ha
    on: pve2
    ha: {}
    inside: { pending: [{ name: libssl3t64, from: 3.5.1-1, to: 3.5.1-2, origin: 'Debian-Security:13/stable-security' }] }
config: { guests: { patch: { 122: { name: ha, snapshot: false } } } }
expect: { run: finished, nodes: { pve2: { reboots: 1 } }, guests: { 122: { interruptions: 3 } } }
