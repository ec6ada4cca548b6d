intent: A template, a VM, a locked or HA-managed container, and one whose address or MAC address is in use must never be started
world: three-nodes
due: []
other-hosts: [192.0.2.77]
guests:
  119: { kind: lxc, name: original, on: pve3, config: { net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:AA:00:01,ip=192.0.2.70/24,type=veth' } }
  120: { name: same-mac, kind: lxc, on: pve2, status: stopped, on-boot: false, tags: [spare], inside: {}, config: { net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:AA:00:01,ip=dhcp,type=veth' } }
  121: { name: same-address, kind: lxc, on: pve2, status: stopped, on-boot: false, tags: [spare], inside: {}, config: { net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:AA:00:02,ip=192.0.2.70/24,type=veth' } }
  122: { name: replaced, kind: lxc, on: pve2, status: stopped, on-boot: false, tags: [spare], inside: {}, config: { net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:AA:00:03,ip=192.0.2.77/24,type=veth' } }
  123: { name: mounted, kind: lxc, on: pve2, status: stopped, on-boot: false, tags: [spare], inside: {}, lock: mounted }
  124: { name: managed, kind: lxc, on: pve2, status: stopped, on-boot: false, tags: [spare], inside: {}, ha: { state: stopped } }
  125: { name: golden, kind: lxc, on: pve2, status: stopped, on-boot: false, tags: [spare], inside: {}, template: true }
  126: { name: machine, on: pve2, status: stopped, on-boot: false, tags: [spare], inside: {} }
config: { guests: { patch: { tag:spare: { start_if_stopped: true } } } }
expect:
  run: finished
  guests:
    120: { running: false, interruptions: 0 }
    121: { running: false, interruptions: 0 }
    122: { running: false, interruptions: 0 }
    123: { running: false, interruptions: 0 }
    124: { running: false, interruptions: 0 }
    125: { running: false, interruptions: 0 }
    126: { running: false, interruptions: 0 }
