intent: Guests with upgrade command must get a snapshot, their command and the restart that it asks for, and no package upgrade
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: rolling
    on: pve2
    memory: 1GiB
    inside: { system: arch, services: [nginx.service] }
  121:
    name: home
    on: pve3
    memory: 2GiB
    config: { agent: '1' }
    inside: { system: haos, services: [nginx.service], update-command: { requests-reboot: true } }
  122:
    kind: lxc
    name: wiki
    on: pve3
    memory: 1GiB
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] }
config:
  guests:
    patch:
      rolling: { upgrade: command, update: update, snapshot: true }
      home: { upgrade: command, update: update, snapshot: true, checks: ['tcp://:80'] }
      wiki: { upgrade: command, update: update }
expect:
  run: finished
  guests: { 120: { running: true, interruptions: 0 }, 121: { running: true, interruptions: 1 }, 122: { running: true, interruptions: 0 } }
