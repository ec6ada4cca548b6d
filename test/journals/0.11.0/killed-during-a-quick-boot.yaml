intent: A run killed while a node does a quick boot must finish without restarting it again
world: three-nodes
due: [pve2]
config: { reboot_by: quick }
nodes:
  pve2: { installed: { kexec-tools: "1:2.0.29" }, quick-boots: earned }
do:
  - when: pve2 goes down
    kill: agent
    restart-after: 60s
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
