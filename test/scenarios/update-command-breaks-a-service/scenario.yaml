intent: A guest whose update command exits with 0 but breaks a service must be rolled back
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: wiki
    on: pve2
    memory: 1GiB
    inside:
      services: [nginx.service]
      update-command: { breaks: [nginx.service] }
config: { guests: { patch: { 120: { name: wiki, snapshot: true, update: update } } } }
expect: { run: finished, guests: { 120: { running: true, interruptions: 1 } } }
