intent: A VM that stops long after the timer has given up its node's reboot must be started again
world: empty
nodes: { pve1: { new-kernel: 6.14.11-9-pve } }
trigger: timer
guests:
  104: { kind: qemu, name: desktop, on: pve1, shutdown-time: 25m }
config: { guests: { policy: shutdown } }
expect:
  run: finished
  nodes: { pve1: { reboots: 0 } }
  guests: { 104: { running: true, interruptions: 1 } }
