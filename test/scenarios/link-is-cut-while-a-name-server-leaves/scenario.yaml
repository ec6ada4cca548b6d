intent: HA maintenance must not begin while the move of a name server can still fail, because its end would then restart that server
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  110: { kind: lxc, name: dns1, on: pve2, ha: {}, inside: { services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, start-time: 45s, on-boot: false, ha: {}, inside: { services: [unbound.service] } }
config: { guests: { policy: { 111: shutdown } } }
do:
  - { when: +9s after pve/pve2/maintenance-on started, node: pve2, link: cut }
  - { when: +45s after pve/pve2/maintenance-on started, node: pve2, link: mended }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
