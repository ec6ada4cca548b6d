intent: A VM that is too slow to answer before its first step must be named after 30 seconds
world: three-nodes
due: []
guests: { 101: { config: { agent: '1' }, inside: { pending: [{ name: vim, from: '2:9.1.1230-1', to: '2:9.1.1230-2' }] } } }
config: { guests: { patch: { 101: { name: web, snapshot: false } } } }
do:
  - { when: guests/vm 101 (web)/refresh done, call: never, host: vm 101 (web), command: docker ps --filter status=running, times: 3 }
expect: { run: finished, takes: [{ from: 'look, fetch', to: 'has waited', between: [30s, 35s] }] }
