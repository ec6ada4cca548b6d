intent: Guests whose disks are served by a NAS that runs on the same node must start once it serves them again, which takes minutes
world: lone-node
due: [pve1]
guests:
  100: { on: pve1, name: nas, storage: local }
  110: { on: pve1, name: files, storage: shared }
config: { guests: { policy: { all: shutdown } } }
do:
  - when: pve1 is asked to reboot
    node: pve1
    returns-without-storage: shared
  - when: +2m after pve/pve1/return started
    node: pve1
    finds-storage: shared
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
