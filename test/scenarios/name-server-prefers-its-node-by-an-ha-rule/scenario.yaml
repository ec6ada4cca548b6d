intent: If an HA rule keeps a name server from leaving before maintenance, the plan must warn, and the run must start the stopped one before maintenance ends
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, ha: {}, inside: { services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, start-time: 45s, on-boot: false, inside: { services: [unbound.service] } }
ha: { rules: [{ services: ['ct:110'], nodes: [pve2] }] }
config: { limits: { moves_at_once: 4 }, guests: { policy: { 111: shutdown } } }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
