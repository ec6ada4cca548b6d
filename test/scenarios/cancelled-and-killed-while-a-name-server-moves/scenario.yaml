intent: A cancellation after a crash must not restart the last name server, although the other one is down and cannot be recognised
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, inside: { answers-after: 40s, services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, ha: {}, inside: { answers-after: 40s, services: [unbound.service] } }
do:
  - { when: start, guest: 110, does: fails-to-start }
  - { when: +2s after guest 110 starts moving, person: stops }
  - { when: +3s after guest 110 starts moving, kill: agent, restart-after: 5m }
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0, maintenance: true } }
  guests: { 111: { running: true, interruptions: 1 } }
