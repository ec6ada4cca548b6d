intent: A guest that is shut down for the reboot must be down before an upgrade that would cut its network, and the plan and the journal must say why
world: three-nodes
nodes: { pve2: { pending: [{ name: openvswitch-switch, from: 3.5.0-1, to: 3.5.0-1+deb13u1 }] } }
due: [pve2]
guests: { 102: { config: { hostpci0: '0000:01:00.0' } } }
config: { guests: { policy: { 102: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
