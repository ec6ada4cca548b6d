intent: A failed migration must be repeated to the same node if the guest could not return from the other one
world: three-nodes
drain: pve2
nodes:
  pve1: { installed: { pve-manager: 9.3.1 }, pending: [], memory: 256GiB }
do:
  - { when: pve/pve2/drain started, call: lies, command: systemd-run --unit=proxroll-guest-102, says: '' }
  - { when: +10m after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0, at-home: true } }
