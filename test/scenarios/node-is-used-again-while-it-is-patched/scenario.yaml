intent: A node that need not reboot must get its guests back though somebody started another one there meanwhile
world: three-nodes
nodes: { pve2: { pending: [{ name: corosync, from: 3.1.9-pve1, to: 3.1.9-pve2 }], new-kernel: 6.14.11-4-pve } }
due: [pve2]
guests:
  104: { on: pve2, memory: 2GiB, ha: { state: started } }
  105: { on: pve2, memory: 3GiB }
config: { guests: { policy: { 105: shutdown } } }
do:
  - when: package corosync changes on pve2
    guest: 130
    appears-on: pve2
    memory: 2GiB
expect:
  run: finished
  nodes: { pve2: { reboots: 0, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true } }
