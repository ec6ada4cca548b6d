intent: Of two guests that their only update command breaks, only the one with checks must be rolled back
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: checked
    on: pve2
    memory: 1GiB
    inside: { system: suse, services: [nginx.service], update-command: { breaks: [nginx.service] } }
  121:
    kind: lxc
    name: unchecked
    on: pve3
    memory: 1GiB
    inside: { system: arch, services: [nginx.service], update-command: { breaks: [nginx.service] } }
config:
  guests:
    patch:
      checked: { upgrade: command, update: update, snapshot: true, checks: ['tcp://:80'] }
      unchecked: { upgrade: command, update: update, snapshot: true }
expect: { run: finished, guests: { 120: { running: true, interruptions: 1 }, 121: { running: true, interruptions: 0 } } }
