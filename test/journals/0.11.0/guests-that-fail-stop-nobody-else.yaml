intent: A guest whose upgrade fails, or in which something does not come up again, must be named with its reason and stop nobody else
world: three-nodes
due: []
guests:
  110:
    kind: lxc
    name: dns1
    on: pve2
    config: { startup: order=1 }
    inside:
      pending: [{ name: dbus, from: 1.16.2-1, to: 1.16.2-2 }]
      services: [unbound.service]
  111:
    kind: lxc
    name: broken
    on: pve2
    inside:
      pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }]
      failing: [nginx]
  112:
    name: half
    on: pve3
    config: { agent: enabled=1 }
    inside:
      pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
      services: [nginx.service]
      loses-services: [nginx.service]
  113:
    kind: lxc
    name: full
    on: pve1
    inside:
      pending: [{ name: postfix, from: 3.10.4-1, to: 3.10.5-1 }]
      file-systems: { /: { total: 8GiB, free: 100MiB } }
  114:
    name: last
    on: pve1
    config: { agent: '1' }
    inside: { pending: [{ name: postfix, from: 3.10.4-1, to: 3.10.5-1 }] }
config:
  guests:
    patch: { 110: { name: dns1, snapshot: false }, 111: { name: broken, snapshot: false }, 112: { name: half, snapshot: false }, 113: { name: full, snapshot: false }, 114: { name: last, snapshot: false } }
expect:
  run: finished
