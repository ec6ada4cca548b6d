intent: The run must pause if a node's HA service does not report after the run has started it again
world: three-nodes
due: [pve2]
guests: { 121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB, ha: { state: started } } }
do:
  - { when: pve2 goes down, call: lies, says: '', host: pve2, command: systemctl start pve-ha-lrm }
expect:
  run: paused
  pause: maintenance.deadline
  guests: { each: { running: true }, 121: { at-home: false, interruptions: 1 } }
