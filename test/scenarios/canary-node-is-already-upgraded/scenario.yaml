intent: A canary must try a version that its node already has, before the other nodes get it
world: three-nodes
due: []
nodes:
  pve2: { installed: { pve-qemu-kvm: 10.2.1-1 } }
  pve3: { pending: [{ name: pve-qemu-kvm, to: 10.2.1-1 }] }
guests: { 102: { config: { agent: '1' }, inside: {} } }
config: { guests: { canaries: { 102: db } } }
expect:
  run: finished
  nodes: { each: { packages-pending: 0, reboots: 0 } }
  guests: { each: { running: true }, 102: { interruptions: 1 } }
