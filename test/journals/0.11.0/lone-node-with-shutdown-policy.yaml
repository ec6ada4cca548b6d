intent: A lone node whose guests may be stopped must reboot, and its guests run again afterwards
world: lone-node
config: { guests: { policy: { all: shutdown } } }
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 1 } }
