intent: Votes must be counted once more right before a reboot, as one may have been lost since the cluster state was read
world: two-nodes
due: [pve2]
quorum: { qdevice: {} }
do:
  - { when: pve/pve2/reboot started, qdevice: gone }
expect:
  run: paused
  pause: reboot.unsafe
  nodes: { pve2: { reboots: 0, packages-pending: 0 } }
