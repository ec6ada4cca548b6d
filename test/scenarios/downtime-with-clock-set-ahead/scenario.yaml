intent: A guest that is down for two minutes while the clock is set ahead by an hour must be reported with those two minutes
world: three-nodes
due: [pve2]
config: { guests: { policy: { 102: shutdown } } }
do:
  - { when: pve2 goes down, clock: jumps, by: 1h }
expect: { run: finished, logs: ['(db) for at most 2 min'] }
