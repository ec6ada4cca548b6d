intent: A guest that appeared while its node was patched, and does not start after the reboot for want of its storage, must be named at the end with how to start it
world: lone-node
due: [pve1]
config: { guests: { policy: { all: shutdown } } }
do:
  - when: package libc6 changes on pve1
    guest: 130
    appears-on: pve1
  - when: pve1 is asked to reboot
    node: pve1
    returns-without-storage: shared
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { 101: { running: true }, 120: { running: true }, 130: { running: false } }
