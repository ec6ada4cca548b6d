intent: A VM whose agent cannot be switched on must be patched all the same, with the command that does it
world: three-nodes
due: []
guests:
  120:
    name: web
    on: pve2
    inside: { pending: [{ name: libc6, from: 2.41-12, to: 2.41-12+deb13u1 }], services: [nginx.service] }
config:
  guests: { patch: { 120: { name: web, ssh: root@10.98.0.120, snapshot: false } } }
do:
  - { when: guests/vm 120 (web)/agent-device started, guest: 120, is-locked: backup }
  - { when: guests/vm 120 (web)/agent-device done, guest: 120, does: is-unlocked }
expect:
  run: finished
  guests: { 120: { running: true, interruptions: 1, agent: none } }
