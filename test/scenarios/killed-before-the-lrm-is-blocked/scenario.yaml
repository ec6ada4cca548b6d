intent: A drain that is killed while it blocks the node's HA service must block it when it resumes
world: three-nodes
drain: pve2
guests: { 121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB, ha: { state: started } } }
do:
  - { when: start, node: pve2, does: seems-active-when-its-lrm-starts }
  - { when: start, call: never, host: pve2, command: mkdir -p /etc/systemd/system/pve-ha-lrm.service.d }
  - { when: +60s after pve/pve2/drain started, kill: agent, restart-after: 30s }
  - { when: +10m after run drained, node: pve2, does: power-cycles }
  - { when: +1h after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  nodes: { pve2: { maintenance: false } }
  guests: { each: { running: true, at-home: true }, 121: { interruptions: 2 } }
