intent: A backup server whose node has not yet said its name again must have taken its backup before it is shut down
world: three-nodes
due: [pve2]
guests:
  102: { on: pve3 }
  110:
    name: pbs
    on: pve2
    config: { agent: '1' }
    inside:
      product: pbs
      pending: []
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
config:
  drain: always
  guests: { policy: { 110: shutdown } }
  machines: { backup: { kind: pbs, vmid: 110, name: pbs } }
do:
  - { when: pve/pve2/drain started, node: pve2, does: power-cycles }
  - { when: pve2 goes down, node: pve1, does: power-cycles }
  - { when: guest 110 starts, person: starts-server-task, node: vm 110 (pbs), task: backup, takes: 10m }
expect:
  run: finished
  guests: { 110: { running: true, at-home: true } }
