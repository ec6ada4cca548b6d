intent: A run killed while a node does a soft reboot must finish without restarting it again
world: three-nodes
config: { upgrade: none, reboot_by: soft }
nodes:
  pve2: { zfs: absent, installed-after-boot: [libc6] }
do:
  - when: pve2 goes down
    kill: agent
    restart-after: 60s
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
