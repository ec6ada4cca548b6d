intent: A cluster whose nodes only get a new libc6 must be patched without a single boot, its own node last
world: empty
config: { reboot_by: auto }
nodes:
  pve1: { zfs: absent, pending: [{ name: libc6, from: 2.41-12, to: 2.41-12+deb13u1 }] }
  pve2: { zfs: absent, pending: [{ name: libc6, from: 2.41-12, to: 2.41-12+deb13u1 }] }
  pve3: { zfs: absent, pending: [{ name: libc6, from: 2.41-12, to: 2.41-12+deb13u1 }] }
guests:
  101: { kind: qemu, name: web, on: pve1, memory: 8GiB }
  102: { kind: qemu, name: db, on: pve2, memory: 16GiB, ha: { state: started } }
  103: { kind: lxc, name: mail, on: pve3, memory: 4GiB }
expect:
  run: finished
  nodes: { each: { reboots: 1, packages-pending: 0, whole: true } }
  guests: { each: { running: true, at-home: true } }
