intent: A VM and a container with detached local disks must leave and return under the policy migrate-with-disks
world: home-nodes
due: [pve2]
guests:
  103: { disk: 20GiB, config: { unused0: 'local-lvm:vm-103-disk-3' } }
  104: { config: { unused0: 'local-lvm:vm-104-disk-1,size=2G' } }
config: { guests: { policy: { all: migrate-with-disks } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
  guests: { 103: { running: true, interruptions: 0, at-home: true }, 104: { running: true, at-home: true } }
