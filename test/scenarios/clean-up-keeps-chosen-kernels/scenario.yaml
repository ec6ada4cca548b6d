intent: The clean-up must keep a kernel that is chosen in GRUB, pinned, or added to proxmox-boot-tool, with its headers and meta packages
world: three-nodes
config: { reboot: never }
nodes:
  pve1:
    kernels: [6.8.12-9-pve, 6.14.5-1-pve, 6.14.8-2-pve]
    files: { /etc/kernel/proxmox-boot-manual-kernels: 6.8.12-9-pve }
    unused: [proxmox-kernel-6.8.12-9-pve-signed, proxmox-kernel-6.14.5-1-pve-signed]
  pve2:
    kernels: [6.14.5-1-pve, 6.14.8-2-pve]
    grub-default: 6.14.5-1-pve
    unused: [proxmox-kernel-6.14.5-1-pve-signed]
  pve3:
    kernels: [6.8.12-9-pve, 6.14.8-2-pve]
    pinned-kernel: 6.8.12-9-pve
    unused: [proxmox-kernel-6.8.12-9-pve-signed, proxmox-headers-6.8.12-9-pve, proxmox-kernel-6.8, proxmox-headers-6.8]
expect:
  run: finished
  nodes: { pve2: { default-kernel: 6.14.5-1-pve }, pve3: { default-kernel: 6.8.12-9-pve } }
