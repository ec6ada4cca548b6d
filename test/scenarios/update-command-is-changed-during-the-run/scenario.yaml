intent: An update command that was changed after the plan was made must not run, and must be reported as remaining work
world: three-nodes
due: []
guests:
  120: { kind: lxc, name: wiki, on: pve2, memory: 1GiB, inside: {} }
config: { guests: { patch: { 120: { name: wiki, update: update, snapshot: false } } } }
do:
  - { when: guests/ct 120 (wiki)/look started, kill: agent, restart-after: 60s }
  - when: +10s after guests/ct 120 (wiki)/look started
    person: edits-config
    config: { guests: { patch: { 120: { name: wiki, update: update --major, snapshot: false } } } }
expect: { run: finished, guests: { 120: { running: true, interruptions: 0 } } }
