intent: A new process must wait for a name server that was still reported as running when it was looked up
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, inside: { services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, start-time: 45s, on-boot: false, inside: { services: [unbound.service] } }
config: { limits: { moves_at_once: 4 }, guests: { policy: { 111: shutdown } } }
do:
  - { when: pve/pve2/stop-guests done, kill: agent, restart-after: 0s }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
