intent: A run killed while a VM is down on its way must start it on its new node
world: three-nodes
due: [pve2]
config: { guests: { policy: { 102: restart } } }
do:
  - { when: guest 102 stops, kill: agent, restart-after: 5m }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 2 } }
