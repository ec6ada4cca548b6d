intent: Guests that are patched at the same time must each be silenced during their own turn, with the configured matchers
world: three-nodes
alertmanager: 192.0.2.9:9093
due: []
guests:
  201: { kind: lxc, name: a, on: pve2, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
  202: { kind: lxc, name: b, on: pve2, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
  203: { kind: lxc, name: c, on: pve2, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
config:
  guests: { patch: { 201: { name: a, snapshot: false }, 202: { name: b, snapshot: false }, 203: { name: c, snapshot: false } } }
  alertmanager: { server: 'http://192.0.2.9:9093', silences: [{ for: guests, match: { instance: 'lxc/{{vmid}}' } }] }
do:
  - { when: guests/ct 201 (a)/upgrade started, alertmanager: receives, alert: GuestDown, instance: lxc/201, for: 1m }
  - { when: guests/ct 201 (a)/upgrade started, alertmanager: receives, alert: GuestDown, instance: lxc/2010, for: 1m }
expect:
  run: finished
