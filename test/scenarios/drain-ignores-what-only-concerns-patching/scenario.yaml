intent: A closed window, a hold, an exclusion, broken packages and a degraded pool on the node must not prevent its drain
world: three-nodes
drain: pve2
nodes: { pve2: { hold: bad disk, zfs: degraded } }
config: { windows: [wed 04:00-08:00], nodes: { pve2: { patch: false } }, reboot: never }
do:
  - { when: start, apt: half-configured, on: pve2, package: libc6 }
  - { when: start, node: pve2, does: loses-a-disk-of-its-fstab }
  - { when: +10m after run drained, person: mends-dpkg, node: pve2 }
  - { when: +1h after run drained, person: undrains, node: pve2 }
  - { when: +2h after run drained, person: undrains, node: pve2, findings: [pve2/degraded-pool/rpool+sdb3-UNAVAIL] }
expect:
  run: finished
  nodes: { each: { maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
