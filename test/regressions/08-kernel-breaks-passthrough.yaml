# With kernel 6.8.12-12, VMs with passthrough did not start. It was fixed after 8 days.
intent: A kernel on which a VM does not start again must stop at the first node
world: three-nodes
due: []
trigger: timer
weeks: 2
nodes:
  pve1: &node { pve: 8, kernel: 6.8.12-11-pve, new-kernel: 6.8.12-12-pve }
  pve2: *node
  pve3: *node
guests:
  101: { config: { hostpci0: '0000:01:00.0' } }
  102: { config: { hostpci0: '0000:01:00.0' } }
  103: { config: { hostpci0: '0000:01:00.0' } }
config: { guests: { policy: { all: shutdown } } }
do:
  - { when: start, regression: guests-do-not-start, kernel: 6.8.12-12-pve, guests: [101, 102, 103] }
expect: { run: paused }
