intent: A cancellation that arrives while a pause still starts guests must end the run
world: three-nodes
due: [pve2]
guests: { 102: { storage: local } }
config: { drain: always, guests: { policy: { 102: shutdown } } }
do:
  - { when: pve/pve2/drain done, person: pauses }
  - { when: put-back/pve2/return started, person: stops }
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0 } }
  guests: { 102: { running: true } }
