intent: An update command must run in a container, an Alpine guest and a machine without pending packages, and nowhere else
world: three-nodes
due: []
guests:
  110: { kind: lxc, name: wiki, on: pve2, memory: 1GiB, inside: { update-command: { prints: [Pulling, Wiki is now at 2.1] } } }
  120: { kind: lxc, name: proxy, on: pve3, memory: 1GiB, inside: { system: alpine } }
  130: { kind: lxc, name: mail, on: pve3, memory: 1GiB, inside: {} }
machines:
  192.0.2.6: { name: media }
config:
  guests: { patch: { 110: { name: wiki, snapshot: true, update: update }, 120: { name: proxy, update: caddy upgrade, snapshot: false }, 130: { name: mail, snapshot: false } } }
  machines: { media: { kind: linux, host: 192.0.2.6, update: 'cd /opt/media; docker compose pull; docker compose up -d --wait' } }
expect: { run: finished, guests: { 110: { running: true, interruptions: 0 }, 120: { running: true, interruptions: 0 } } }
