intent: A name server that the HA manager cannot move must be tried a limited number of times, and the other one must keep running
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, ha: {}, inside: { services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, start-time: 45s, on-boot: false, ha: {}, inside: { services: [unbound.service] } }
config: { guests: { by_vmid: { 111: shutdown } } }
do:
  - { when: start, guest: 110, does: refuses-migration }
expect:
  run: paused
  nodes: { pve2: { reboots: 0, maintenance: false } }
  guests: { each: { running: true }, 111: { interruptions: 0 } }
