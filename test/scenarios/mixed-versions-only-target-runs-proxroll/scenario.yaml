intent: A run must not start if the guests of a node on 9.3 can only go to the node that runs proxroll, which comes last
world: three-nodes
nodes:
  pve1: { pending: release-9.3, new-kernel: 7.0.14-30-pve }
  pve2: { pending: [], installed: { pve-manager: 9.3.1 } }
  pve3: { pending: [], installed: { pve-manager: 9.3.1, pve-qemu-kvm: 11.1.3-1 }, new-kernel: 7.0.14-30-pve }
guests:
  103: { config: { meta: 'rtime=1795000000000,uid=aaaaaaaaaaaaaaaaaaaa' } }
config: { nodes: { pve2: { receive_guests: false } } }
expect:
  run: blocked
  nodes: { each: { reboots: 0 } }
