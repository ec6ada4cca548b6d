intent: A guest or machine whose security fix is not in use after its upgrade must be restarted in that run, or be listed with the command that restarts it
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: web
    on: pve2
    inside: &openssl { pending: [{ name: libssl3t64, from: 3.5.1-1, to: 3.5.1-2, origin: 'Debian-Security:13/stable-security' }] }
  121: { kind: lxc, name: db, on: pve2, inside: *openssl }
  122: { kind: lxc, name: ha, on: pve3, ha: {}, inside: *openssl }
  # No process has this program in memory.
  123:
    kind: lxc
    name: tool
    on: pve3
    inside: { pending: [{ name: curl, from: 8.14.1-1, to: 8.14.1-2, origin: 'Debian-Security:13/stable-security' }] }
  # This library is in use, but its update fixes no vulnerability.
  124: { kind: lxc, name: plain, on: pve3, inside: { pending: [{ name: libxml2, from: 2.12.7-1, to: 2.12.7-2, origin: 'Debian:13.2/stable' }] } }
machines:
  192.0.2.6:
    name: media
    pending: [{ name: libssl3t64, from: 3.5.1-1, to: 3.5.1-2, origin: 'Debian-Security:13/stable-security' }]
config:
  guests: { patch: { 120: { name: web, snapshot: false }, 121: { name: db, reboot: never, snapshot: false }, 122: { name: ha, snapshot: false }, 123: { name: tool, snapshot: false }, 124: { name: plain, snapshot: false } } }
  machines: { media: { kind: linux, host: 192.0.2.6 } }
expect:
  run: finished
  guests:
    120: { interruptions: 1 }
    121: { interruptions: 0 }
    122: { interruptions: 1 }
    123: { interruptions: 0 }
    124: { interruptions: 0 }
