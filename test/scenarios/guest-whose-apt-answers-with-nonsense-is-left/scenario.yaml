intent: A guest whose apt answers with nonsense must be left as it is, named once with what it said, and stop nobody else
world: three-nodes
due: []
guests:
  110:
    kind: lxc
    name: dns1
    on: pve2
    inside: { pending: [{ name: dbus, from: 1.16.2-1, to: 1.16.2-2 }] }
  111:
    kind: lxc
    name: odd
    on: pve2
    inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }] }
config:
  guests:
    patch: { 110: { name: dns1, snapshot: false }, 111: { name: odd, snapshot: false } }
do:
  - when: start
    call: lies
    host: ct 111 (odd)
    command: apt-get -s
    says: "Inst --root=/ [1] (2 Debian:13/stable [all])\n"
    times: 9999
expect:
  run: finished
