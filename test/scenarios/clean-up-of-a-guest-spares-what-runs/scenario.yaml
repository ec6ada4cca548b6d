intent: A package that apt takes for unneeded must stay in a guest when one of its programs or services runs, and the others go
world: three-nodes
due: []
guests:
  110:
    kind: lxc
    name: shop
    on: pve2
    inside:
      pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }]
      services: [redis-server.service]
      unused: [redis-server, libold1]
  111:
    kind: lxc
    name: wiki
    on: pve2
    inside: { pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }], unused: [libold1] }
config:
  guests: { patch: { 110: { name: shop, snapshot: false }, 111: { name: wiki, snapshot: false } }, clean_up: autoremove }
expect:
  run: finished
