intent: The clean-up must keep the kernel that ran before the reboot, although a newer one that never ran is there as a fallback
world: three-nodes
due: [pve2]
nodes: { pve2: { kernels: [6.17.2-1-pve], unused: [proxmox-kernel-6.14.11-4-pve-signed] } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, kernel: 6.17.4-2-pve } }
