intent: A VM that was started a moment ago must be patched once its agent answers, and one whose agent never comes must be named after the time of a boot
world: three-nodes
due: []
guests:
  116:
    name: slow
    on: pve2
    up-for: 20s
    config: { agent: '1,fstrim_cloned_disks=1' }
    inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }], answers-after: 100s }
  117: { name: mute, on: pve3, up-for: 20s, config: { agent: '1' } }
config:
  guests: { patch: { 116: { name: slow, snapshot: false }, 117: { name: mute, snapshot: false } } }
expect:
  run: finished
