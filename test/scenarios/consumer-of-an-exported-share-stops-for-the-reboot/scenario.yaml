intent: A VM on a share that another node exports must be stopped for that node's reboot, and run during its upgrade
world: three-nodes
due: [pve2]
storages: { tank: { type: dir } }
nodes:
  pve3:
    files:
      /etc/fstab: "10.99.0.12:/tank /srv/tank nfs _netdev 0 0\n"
guests:
  131: { name: ledger, on: pve3, memory: 1GiB, storage: tank }
config: { guests: { policy: { 131: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
  guests: { 131: { running: true, interruptions: 1 } }
