intent: An apt hook that fails after an upgrade or a clean-up must be one warning for each node, guest and machine, and must cause no rollback
world: three-nodes
due: [pve2]
nodes:
  pve2:
    kernels: [6.14.5-1-pve]
    unused: [proxmox-kernel-6.14.5-1-pve-signed]
    files: { /etc/apt/apt.conf.d/99hook: 'DPkg::Post-Invoke { "false"; };' }
guests:
  110:
    kind: lxc
    name: dns1
    on: pve3
    inside:
      pending: [{ name: unbound, from: 1.22.0-1, to: 1.22.0-2 }]
      files: { /etc/apt/apt.conf.d/99hook: 'DPkg::Post-Invoke { "false"; };' }
machines:
  192.0.2.6:
    name: media
    pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }]
    files: { /etc/apt/apt.conf.d/99hook: 'DPkg::Post-Invoke { "false"; };' }
config:
  guests: { patch: { 110: { name: dns1, snapshot: true } } }
  machines: { media: { kind: linux, host: 192.0.2.6 } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, whole: true } }
