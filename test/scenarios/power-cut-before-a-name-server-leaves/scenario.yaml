intent: HA maintenance must wait while the targets of the name server that has to leave first are unknown
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, ha: {}, inside: { answers-after: 40s, services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, ha: {}, inside: { answers-after: 40s, services: [unbound.service] } }
do:
  - { when: start, guest: 110, does: refuses-migration }
  - { when: +30ms after pve/pve2/maintenance-on started, node: pve1, does: power-cycles }
expect:
  run: paused
  pause: drain.refused
  nodes: { pve2: { reboots: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true }, 110: { interruptions: 2 }, 111: { interruptions: 0 } }
