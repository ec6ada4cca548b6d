intent: A VM that was started before its node got a newer QEMU must still be allowed onto the other nodes
world: three-nodes
only: [pve3]
nodes:
  pve3:
    installed: { pve-qemu-kvm: 10.1.2-4, pve-manager: 9.1.2, qemu-server: 9.1.1 }
    pending: [{ name: libc6, to: 2.41-12+deb13u1 }]
guests:
  103: { running-machine: pc-i440fx-10.0+pve0 }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0, at-home: true } }
