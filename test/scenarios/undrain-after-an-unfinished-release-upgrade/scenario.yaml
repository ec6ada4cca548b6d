intent: Guests must not return while dpkg is half-configured, or before the node has rebooted into its new release
world: three-nodes-pve8
drain: pve2
do:
  - { when: +1m after run drained, apt: repository-moves, on: [pve2], packages: [{ name: pve-manager, to: 9.1.2 }] }
  - { when: +90s after run drained, person: refreshes-lists, node: pve2 }
  - { when: +2m after run drained, apt: half-configured, on: pve2, package: libc6 }
  - { when: +10m after run drained, person: undrains, node: pve2 }
  - { when: +20m after run drained, person: upgrades, node: pve2 }
  - { when: +30m after run drained, person: undrains, node: pve2 }
  - { when: +40m after run drained, node: pve2, does: power-cycles }
  - { when: +41m after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  nodes: { each: { maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
