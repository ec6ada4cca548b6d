intent: A name server must not be restarted to move it back while the other one fails to start
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, inside: { services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, start-time: 45s, on-boot: false, inside: { services: [unbound.service] } }
config: { limits: { moves_at_once: 4 }, guests: { policy: { 111: shutdown } } }
do:
  - { when: pve2 goes down, guest: 111, does: fails-to-start }
expect:
  run: finished
  guests: { 110: { running: true, interruptions: 1 } }
