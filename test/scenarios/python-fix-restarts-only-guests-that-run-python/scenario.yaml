intent: A fix in a Python module must restart only the guest in which an older Python process runs
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: app
    on: pve2
    inside:
      pending: &fix [{ name: python3-dnspython, from: 2.7.0-1, to: 2.7.0-1+deb13u1, origin: 'Debian-Security:13/stable-security' }]
      services: [nginx.service]
  121: { kind: lxc, name: gate, on: pve2, inside: { pending: *fix, services: [fail2ban.service] } }
config: { guests: { patch: { 120: { name: app, snapshot: false }, 121: { name: gate, snapshot: false } } } }
expect:
  run: finished
  guests:
    120: { running: true, packages-pending: 0, interruptions: 0 }
    121: { running: true, packages-pending: 0, interruptions: 1 }
