# With libpve-common-perl 8.2.6, VMs with passthrough did not start. It was fixed after 18 days.
intent: A library that breaks only the start of VMs must leave running VMs alone
world: three-nodes
due: []
trigger: timer
weeks: 2
nodes:
  pve1: &node { pve: 8, pending: [{ name: libpve-common-perl, from: 8.2.5, to: 8.2.6 }] }
  pve2: *node
  pve3: *node
guests:
  101: { config: { hostpci0: '0000:01:00.0' } }
  102: { config: { hostpci0: '0000:01:00.0' } }
  103: { config: { hostpci0: '0000:01:00.0' } }
config: { guests: { policy: { all: shutdown } } }
do:
  - { when: start, regression: guests-do-not-start, package: libpve-common-perl, version: 8.2.6, guests: [101, 102, 103] }
expect: { run: finished, guests: { each: { running: true } } }
