intent: A run that is killed before it enables the guest agent of a VM must enable it when it resumes
world: three-nodes
due: []
guests:
  120:
    name: web
    on: pve2
    config: { agent: '0,type=isa' }
    inside: { pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }] }
config:
  guests: { patch: { 120: { name: web, ssh: root@10.98.0.120, snapshot: false } } }
do:
  - { when: guests/vm 120 (web)/agent-device started, kill: agent, restart-after: 60s }
expect:
  run: finished
  guests: { 120: { running: true, interruptions: 1, agent: '1,type=isa' } }
