intent: A node whose headers come with the new kernel must reboot without a warning about its DKMS module
world: three-nodes
due: [pve2]
nodes:
  pve2:
    installed: { dkms: 3.2.2-1, r8168-dkms: 8.055.00-1, proxmox-headers-6.14.11-4-pve: 6.14.11-4 }
    pending: [{ name: proxmox-headers-6.17.4-2-pve, to: 6.17.4-2 }]
expect:
  run: finished
  nodes: { pve2: { reboots: 1, kernel: 6.17.4-2-pve } }
