intent: With upgrade security only versions from a security origin or from Proxmox, and what upgrade_also names, must be installed
world: three-nodes
config: { upgrade: security, upgrade_also: [rsync] }
nodes:
  pve1: { pending: [{ name: bash, from: 5.2.37-2, to: 5.2.37-2+b5, origin: 'Debian:13.1/stable' }], new-kernel: 6.14.11-4-pve }
  pve2:
    pending:
      - { name: bash, from: 5.2.37-2, to: 5.2.37-2+b5, origin: 'Debian:13.1/stable' }
      - { name: openssh-server, from: '1:10.0p1-6', to: '1:10.0p1-7', origin: 'Debian-Security:13/stable-security' }
      - { name: rsync, from: 3.4.1-1, to: 3.4.1-2, origin: 'Debian:13.1/stable' }
      - { name: qemu-server, from: 9.0.22, to: 9.0.23 }
    new-kernel: 6.14.11-4-pve
  pve3: { pending: [], new-kernel: 6.14.11-4-pve }
expect:
  run: finished
  nodes: { pve1: { packages-pending: 1 }, pve2: { reboots: 0, packages-pending: 1 } }
  guests: { each: { running: true, interruptions: 0 } }
