intent: A guest must not be rolled back for an update command whose program does not exist, because nothing has run
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: dns
    on: pve2
    memory: 1GiB
    inside:
      pending: [{ name: curl, from: '1', to: '2' }]
      update-command:
        exit-code: 127
        prints: ['/var/lib/proxroll-update/20260301-0400-0a84/command: 1: pihol: not found']
config: { guests: { patch: { 120: { name: dns, snapshot: true, update: pihol -up } } } }
expect: { run: finished, guests: { 120: { running: true, interruptions: 0 } } }
