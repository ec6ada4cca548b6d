intent: A name server must not be patched while the other one that its clients would ask is down
world: three-nodes
due: []
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110:
    kind: lxc
    name: dns1
    on: pve1
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [unbound.service] }
  111: { kind: lxc, name: dns2, on: pve2, status: stopped }
config:
  guests: { patch: { 110: { name: dns1, snapshot: false } } }
  deadlines: { drain: 5 }
expect:
  run: finished
