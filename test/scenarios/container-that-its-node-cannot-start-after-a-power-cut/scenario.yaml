intent: A container that lies still and locked after a power cut, because it was just being copied, must run again without a person
world: three-nodes
due: [pve2]
config: { guests: { policy: { all: migrate-with-disks } } }
guests:
  210: { on: pve2, kind: lxc, memory: 2GiB, storage: local, disk: 20GiB }
do:
  - when: +1m after guest 210 starts moving
    kill: agent
    restart-after: 15m
  - when: +61s after guest 210 starts moving
    node: pve2
    does: power-cycles
expect:
  run: finished
  nodes: { pve2: { packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
