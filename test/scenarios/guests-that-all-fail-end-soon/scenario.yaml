intent: An upgrade that fails in every guest must not go through all of them
world: three-nodes
due: []
# Each guest gets another version, so only the failure limit can stop the run.
guests:
  110:
    kind: lxc
    name: a
    on: pve1
    inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }], failing: [nginx] }
  111:
    kind: lxc
    name: b
    on: pve2
    inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u2 }], failing: [nginx] }
  112:
    kind: lxc
    name: c
    on: pve3
    inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u3 }], failing: [nginx] }
config:
  guests:
    patch: { 110: { name: a, snapshot: false }, 111: { name: b, snapshot: false }, 112: { name: c, snapshot: false } }
expect:
  run: finished
