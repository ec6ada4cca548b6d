intent: Old kernels must go from nodes, guests and machines with nothing configured; the one that runs, the one before and all other packages stay
world: three-nodes
due: [pve2]
nodes:
  pve2:
    kernels: [6.14.5-1-pve]
    unused: [libold1, proxmox-kernel-6.14.5-1-pve-signed, proxmox-kernel-6.14.11-4-pve-signed]
guests:
  110:
    kind: lxc
    name: dns1
    on: pve2
    inside: { pending: [{ name: unbound, from: 1.22.0-1, to: 1.22.0-2 }], unused: [libold1] }
  120:
    name: web
    on: pve3
    config: { agent: '1' }
    inside:
      kernel: 6.12.41+deb13-amd64
      kernels: [6.12.38+deb13-amd64]
      pending: [{ name: linux-image-6.12.43+deb13-amd64, to: 6.12.43-1 }]
      unused: [linux-image-6.12.38+deb13-amd64, linux-image-6.12.41+deb13-amd64, libold1]
machines:
  192.0.2.6:
    name: media
    kernel: 6.12.41+deb13-amd64
    kernels: [6.12.38+deb13-amd64, 6.12.35+deb13-amd64]
    pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }]
    unused: [linux-image-6.12.35+deb13-amd64]
config:
  guests: { patch: { 110: { name: dns1, snapshot: false }, 120: { name: web, snapshot: false } } }
  machines: { media: { kind: linux, host: 192.0.2.6 } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
