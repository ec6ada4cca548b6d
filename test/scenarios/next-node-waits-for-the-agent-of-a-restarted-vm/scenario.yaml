intent: The next node must wait for the agent of a restarted VM, and not for a VM whose agent did not answer before either
world: three-nodes
due: [pve2, pve3]
guests:
  102: { storage: local, config: { agent: '1' }, inside: { answers-after: 5m } }
  103: { storage: local, config: { agent: '1' }, inside: { answers-after: 5m } }
  104: { name: bare, on: pve2, storage: local, config: { agent: '1' } }
  105: { name: bare2, on: pve3, storage: local, config: { agent: '1' } }
config: { guests: { policy: { all: shutdown } } }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
