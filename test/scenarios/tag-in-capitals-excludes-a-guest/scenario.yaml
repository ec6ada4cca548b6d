intent: An exclusion must protect a guest whatever the letter case of its tag, in the configuration and in the cluster
world: three-nodes
due: []
trigger: timer
guests:
  120: { kind: lxc, name: books, on: pve2, tags: [nopatch], inside: &due { pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-3 }] } }
  121: { kind: lxc, name: archive, on: pve2, tags: [Frozen], inside: *due }
  122: { kind: lxc, name: wiki, on: pve3, inside: *due }
config:
  guests: { patch: { type:ct: { snapshot: false }, tag:NoPatch: never, tag:frozen: false } }
expect:
  run: finished
  guests: { 120: { packages-pending: 1 }, 121: { packages-pending: 1 }, 122: { packages-pending: 0 } }
