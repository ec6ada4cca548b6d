intent: A VM without an agent must be patched over the ssh that is named for it, and still be restarted by its node
world: three-nodes
due: []
guests:
  120: { name: web, on: pve2, inside: { pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }], services: [nginx.service] } }
config:
  guests: { patch: { 120: { name: web, ssh: root@10.98.0.120, snapshot: false } } }
expect:
  run: finished
