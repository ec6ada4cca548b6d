intent: An update command that declines must be reported with its words, and the guest must count as patched and get its restart
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: wiki
    on: pve2
    memory: 1GiB
    inside:
      pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }]
      update-command: { exit-code: 114, prints: [Storage is 85 % full] }
config: { guests: { patch: { 120: { name: wiki, snapshot: true, update: update } } } }
expect: { run: finished, guests: { 120: { running: true, interruptions: 1 } } }
