intent: HA maintenance must not end before a guest of unknown status is known not to be the last name server
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, inside: { answers-after: 40s, services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, ha: {}, inside: { answers-after: 40s, services: [unbound.service] } }
do:
  - { when: start, guest: 110, does: fails-to-start }
  - { when: +107s after pve/pve2/drain started, node: pve1, does: power-cycles }
expect:
  run: paused
  pause: guest.lost
  nodes: { pve2: { reboots: 0, maintenance: true } }
  guests: { 111: { running: true, interruptions: 2 } }
