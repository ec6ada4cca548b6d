intent: A VM that is reached by ssh must get its guest agent with the restart that is due, keep its other settings for it, and others are left as they are
world: three-nodes
due: []
guests:
  120:
    name: web
    on: pve2
    config: { agent: '0,type=isa' }
    inside: { pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }], services: [nginx.service] }
  121:
    name: wiki
    on: pve3
    inside: { pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }] }
config:
  guests: { patch: { 120: { name: web, ssh: root@10.98.0.120, snapshot: false }, 121: { name: wiki, ssh: root@10.98.0.121, snapshot: false } } }
expect:
  run: finished
  guests: { 120: { running: true, interruptions: 1, agent: '1,type=isa' }, 121: { interruptions: 0, agent: none } }
