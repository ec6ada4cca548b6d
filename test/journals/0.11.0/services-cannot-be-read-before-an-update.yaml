intent: A guest whose services cannot be read must be retried and then left unpatched, while the others are patched
world: three-nodes
due: []
guests:
  120: { kind: lxc, name: busy, on: pve2, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
  121: { kind: lxc, name: slow, on: pve2, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
config: { guests: { patch: { busy: { snapshot: true }, slow: { snapshot: true } } } }
do:
  - { when: start, call: lies, host: ct 120 (busy), command: env TZ=UTC0 systemctl show, says: '', times: 1000 }
  - { when: start, call: lies, host: ct 121 (slow), command: env TZ=UTC0 systemctl show, says: '', times: 2 }
expect:
  run: finished
  guests: { 120: { packages-pending: 1, snapshots: 0 }, 121: { packages-pending: 0, snapshots: 0 } }
