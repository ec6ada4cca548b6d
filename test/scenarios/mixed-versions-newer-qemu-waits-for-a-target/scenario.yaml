intent: The emptiest node must wait until another one has the QEMU that its VMs need, whether or not their machine version is pinned
world: three-nodes
nodes:
  pve3:
    installed: { pve-qemu-kvm: 10.1.2-4, pve-manager: 9.1.2, qemu-server: 9.1.1 }
    pending: [{ name: libc6, to: 2.41-12+deb13u1 }]
guests:
  104: { kind: qemu, name: windows, on: pve3, memory: 4GiB, config: { machine: pc-q35-10.1, ostype: win11 } }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0, at-home: true } }
