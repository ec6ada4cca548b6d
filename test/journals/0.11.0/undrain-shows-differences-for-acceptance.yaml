intent: Each difference from the state before the drain must be shown with an id, and the guests must return once all are accepted
world: three-nodes
drain: pve2
nodes: { pve2: { links: [vmbr0, enp1s0f0] } }
do:
  - { when: +1m after run drained, node: pve2, returns-without-link: enp1s0f0 }
  - { when: +1m after run drained, node: pve2, returns-with-failed-unit: smartd }
  - { when: +1m after run drained, node: pve2, returns-with-kernel-error: 'ata1.00: failed command: READ DMA' }
  - { when: +2m after run drained, node: pve2, does: power-cycles }
  - { when: +20m after run drained, person: undrains, node: pve2 }
  - when: +1h after run drained
    person: undrains
    node: pve2
    findings: [pve2/unit/smartd.service, pve2/interface/enp1s0f0, pve2/kernel-errors/1993127bb872]
expect:
  run: finished
  nodes: { each: { maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
