intent: A guest or machine whose upgrade asks for a restart must be restarted, or be listed as remaining where that is not allowed
world: three-nodes
due: []
guests:
  120: { kind: lxc, name: web, on: pve2, inside: &shop { pending: [{ name: shop, from: 1.0-1, to: 1.1-1, requests-reboot: true }] } }
  121: { kind: lxc, name: db, on: pve2, inside: *shop }
  122: { kind: lxc, name: ha, on: pve3, ha: {}, inside: *shop }
machines: { 192.0.2.6: { name: media, pending: [{ name: shop, from: 1.0-1, to: 1.1-1, requests-reboot: true }] } }
config:
  guests: { patch: { 120: { name: web, snapshot: false }, 121: { name: db, reboot: never, snapshot: false }, 122: { name: ha, snapshot: false } } }
  machines: { media: { kind: linux, host: 192.0.2.6 } }
expect: { run: finished, guests: { 120: { interruptions: 1 }, 121: { interruptions: 0 }, 122: { interruptions: 1 } } }
