intent: The update command of Home Assistant OS must not be repeated after a power failure, although that system loses /var
world: three-nodes
due: []
guests:
  121:
    name: home
    on: pve2
    memory: 2GiB
    config: { agent: '1' }
    inside: { system: haos, update-command: { for: 5m } }
config: { guests: { patch: { home: { upgrade: command, update: update, snapshot: true } } } }
do:
  - { when: +30s after guests/vm 121 (home)/update-app started, node: pve2, does: power-cycles }
expect: { run: finished, guests: { 121: { running: true, interruptions: 1 } } }
