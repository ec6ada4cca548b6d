intent: While a hook's "after" command fails for one guest, the other guests of that hook must not be disrupted
world: three-nodes
due: []
nodes:
  pve1:
    files:
      /usr/local/sbin/drain: '#!/bin/sh'
      /usr/local/sbin/ready: "#!/bin/sh\necho $PROXROLL_NAME is not ready\nexit 1"
guests:
  201: { kind: lxc, name: k8s1, on: pve2, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
  202: { kind: lxc, name: k8s2, on: pve3, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
config:
  guests: { patch: { 201: { name: k8s1, snapshot: false }, 202: { name: k8s2, snapshot: false } } }
  hooks:
    kubernetes: { for: guests, before: /usr/local/sbin/drain, after: /usr/local/sbin/ready }
expect:
  run: finished
