intent: A name server must not be restarted while the HA manager is moving the other one or is about to
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, ha: {}, inside: { services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, start-time: 70s, inside: { services: [unbound.service] } }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
