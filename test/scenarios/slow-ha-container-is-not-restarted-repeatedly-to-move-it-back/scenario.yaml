intent: An HA container that shuts down too slowly for the HA manager to move it back must not be restarted again for that move
world: three-nodes
due: [pve2]
guests: { 104: { kind: lxc, on: pve2, shutdown-time: 150s, ha: { state: started } } }
do:
  # The container stops long after each request, so the run has to last until then.
  - { when: pve/pve2/return done, kill: agent, restart-after: 10m }
  - { when: put-back/pve2/return done, kill: agent, restart-after: 10m }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { 104: { running: true, interruptions: 2 } }
