intent: An entry in resolv.conf that never answers must not hold up the drain of the only name server
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, inside: { services: [unbound.service] } }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
