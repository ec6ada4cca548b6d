intent: Guests that start with their node and did not must be started by the run, which had stopped them for the reboot
world: lone-node
config: { guests: { policy: { all: shutdown } } }
do:
  - when: pve1 is asked to reboot
    node: pve1
    does: returns-without-its-guests
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true } }
