intent: A run that is killed while it patches a stopped container must stop that container again
world: lone-node
due: []
guests:
  130: { kind: lxc, name: game, on: pve1, storage: local, status: stopped, on-boot: false, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service] } }
config: { guests: { patch: { game: { start_if_stopped: true } } } }
do:
  - { when: apt upgrade begins in guest 130, kill: agent, restart-after: 60s }
expect: { run: finished, guests: { 130: { running: false } } }
