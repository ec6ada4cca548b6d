intent: A kernel without a DKMS module that is in use must not be tried, although the running kernel is pinned for the trial
world: three-nodes
due: [pve2]
nodes:
  pve2:
    grub-on: /dev/sda2
    installed: { dkms: 3.2.2-1, r8168-dkms: 8.055.00-1, proxmox-headers-6.14.11-4-pve: 6.14.11-4 }
    pending: [{ name: proxmox-headers-6.17.4-2-pve, to: 6.17.4-2 }]
    files: { /var/lib/dkms/r8168/make.log: 6.17.4-2-pve }
config: { new_kernel: try }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
