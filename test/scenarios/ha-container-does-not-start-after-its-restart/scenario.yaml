intent: An HA container that does not start after its restart must stay outside HA until it is rolled back
world: empty
nodes: { pve1: {}, pve2: {}, pve3: {} }
guests:
  120:
    kind: lxc
    name: shop
    on: pve2
    ha: { state: started }
    inside: { pending: [{ name: libssl3t64, from: 3.5.1-1, to: 3.5.1-2, origin: 'Debian-Security:13/stable-security' }] }
config: { guests: { patch: { 120: { name: shop, snapshot: true } } } }
do:
  - { when: guests/ct 120 (shop)/upgrade done, guest: 120, does: fails-to-start }
  - { when: guests/ct 120 (shop)/roll-back done, guest: 120, does: starts-again }
expect: { run: finished, guests: { 120: { running: true, at-home: true } } }
