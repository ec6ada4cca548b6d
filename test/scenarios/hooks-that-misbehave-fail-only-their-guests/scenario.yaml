intent: A hook that hangs, floods its output, leaves a child or could be replaced by others must be named, and must affect only its own guest
world: three-nodes
due: []
nodes:
  pve1:
    files:
      /usr/local/sbin/hangs: "#!/bin/sh\necho waiting for the lock\nsleep 86400"
      /usr/local/sbin/floods: "#!/bin/sh\nyes"
      /usr/local/sbin/forks: "#!/bin/sh\nsleep 86400 &"
      /usr/local/sbin/note: '#!/bin/sh'
      /tmp/unsafe: '#!/bin/sh'
guests:
  201: { kind: lxc, name: a, on: pve2, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
  202: { kind: lxc, name: b, on: pve2, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
  203: { kind: lxc, name: c, on: pve2, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
  204: { kind: lxc, name: d, on: pve2, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
  205: { kind: lxc, name: e, on: pve2, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
config:
  guests: { patch: { 201: { name: a, snapshot: false }, 202: { name: b, snapshot: false }, 203: { name: c, snapshot: false }, 204: { name: d, snapshot: false }, 205: { name: e, snapshot: false } } }
  hooks:
    forks: { for: guests, only: [201, 202], before: /usr/local/sbin/forks }
    hangs: { for: guests, only: [203], before: /usr/local/sbin/hangs, after: /usr/local/sbin/note, timeout_minutes: 2 }
    floods: { for: guests, only: [204], after: /usr/local/sbin/floods }
    unsafe: { for: guests, only: [205], before: /tmp/unsafe }
    ping: { for: run, after: /usr/local/sbin/note }
expect:
  run: finished
