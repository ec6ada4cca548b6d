intent: A run killed while a name server leaves ahead of HA maintenance must keep the other in service, and bring both back
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, ha: {}, inside: { answers-after: 40s, services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, ha: {}, inside: { services: [unbound.service] } }
do:
  - { when: guest 110 starts moving, kill: agent, restart-after: 5s }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
