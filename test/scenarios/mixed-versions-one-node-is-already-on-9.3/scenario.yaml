intent: A cluster on 9.2 with one node on 9.3 must be patched without a pause, and the HA manager must not get to pick the last old node
world: three-nodes
nodes:
  pve1: &old { installed: { pve-manager: 9.2.11, pve-qemu-kvm: 10.2.2-1 }, pending: release-9.3, new-kernel: 7.0.14-30-pve }
  pve2: *old
  pve3: { pending: [], installed: { pve-manager: 9.3.1, pve-qemu-kvm: 11.1.3-1 }, new-kernel: 7.0.14-30-pve }
guests:
  103: { config: { meta: 'rtime=1795000000000,uid=aaaaaaaaaaaaaaaaaaaa' } }
  104: { kind: qemu, name: shop, on: pve3, memory: 2GiB, ha: { state: started }, config: { meta: 'rtime=1795000000000,uid=bbbbbbbbbbbbbbbbbbbb' } }
  105: { kind: qemu, name: wiki, on: pve2, memory: 2GiB, ha: { state: started } }
  120: { kind: lxc, name: proxy, on: pve3, memory: 1GiB, config: { meta: 'rtime=1795000000000,uid=cccccccccccccccccccc' } }
expect:
  run: finished
  nodes: { each: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true }, 120: { interruptions: 2 } }
