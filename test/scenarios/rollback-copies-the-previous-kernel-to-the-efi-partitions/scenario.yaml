intent: A rollback must reach the kernel from before a change of series, although the clean-up has made proxmox-boot-tool delete its copies
world: three-nodes
due: []
approved: shown
nodes:
  pve2:
    esps: [AAAA-1111, BBBB-2222]
    kernel: 6.17.13-7-pve
    kernels: [6.17.13-1-pve]
    unused: [proxmox-kernel-6.17.13-1-pve-signed]
    new-kernel: 6.17.13-9-pve
    new-series: 7.0.2-4-pve
do:
  - { when: +1h after run finished, person: rolls-back, node: pve2 }
expect:
  run: finished
  nodes: { pve2: { reboots: 2, kernel: 6.17.13-7-pve } }
