intent: When proxroll is killed while a guest is patched from inside, its next process must find the guest's upgrade and bring the guest to its end
world: three-nodes
due: [pve2]
guests:
  110:
    kind: lxc
    name: dns1
    on: pve2
    inside:
      pending: [{ name: unbound, from: 1.22.0-1, to: 1.22.0-2, origin: 'Debian-Security:13/stable-security' }]
      services: [unbound.service]
  120:
    name: web
    on: pve3
    config: { agent: '1' }
    inside:
      pending: [{ name: libc6, from: 2.41-12, to: 2.41-12+deb13u1 }, { name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }]
      services: [nginx.service]
  121:
    name: mail2
    on: pve3
    inside: { pending: [{ name: postfix, from: 3.10.4-1, to: 3.10.5-1 }] }
config:
  guests:
    patch: { 110: { name: dns1, snapshot: false }, 120: { name: web, snapshot: false }, 121: { name: mail2, snapshot: false }, 130: { name: gone, snapshot: false }, 101: { name: another, snapshot: false } }
do:
  - { when: guests/vm 120 (web)/upgrade started, kill: agent, restart-after: 5s }
expect:
  run: finished
