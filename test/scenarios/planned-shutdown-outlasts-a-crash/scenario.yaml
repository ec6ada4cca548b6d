intent: An HA guest that its rule ties to its node must be shut down and handed back to HA, also if the run is killed meanwhile
world: three-nodes
due: [pve2]
config: { guests: { policy: { all: migrate-or-shutdown } } }
guests: { 102: { ha: { state: started } } }
ha: { rules: [{ services: ['vm:102'], nodes: [pve2], strict: true }] }
do:
  - { when: pve/pve2/stop-guests started, kill: agent, restart-after: 60s }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
  guests: { 102: { running: true, at-home: true, interruptions: 1 } }
