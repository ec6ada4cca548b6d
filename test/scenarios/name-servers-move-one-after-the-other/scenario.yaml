intent: Two name servers on one node must leave and return one after the other, even if several guests may move at once
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, inside: { answers-after: 40s, services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, inside: { services: [unbound.service] } }
config: { limits: { moves_at_once: 4 } }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
