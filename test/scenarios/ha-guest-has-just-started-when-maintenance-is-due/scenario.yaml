intent: HA maintenance must wait for a guest that HA has just started and that still shows as stopped, so that its policy applies
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, ha: {}, inside: { services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, start-time: 43s, on-boot: false, ha: {}, inside: { services: [unbound.service] } }
config: { guests: { policy: { 111: shutdown } } }
do:
  - { when: +50ms after pve/pve2/fetch started, node: pve2, does: power-cycles }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
