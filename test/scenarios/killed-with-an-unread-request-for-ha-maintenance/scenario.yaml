intent: A resumed run must withdraw the request for HA maintenance that its last process left in the queue, before it waits
world: three-nodes
due: [pve2]
guests:
  110:
    name: pbs
    kind: lxc
    on: pve2
    ha: { state: started }
    inside:
      product: pbs
      pending: []
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
      work: [{ task: backup, of: 'tank:host/laptop', after: 90s, for: 8m }]
ha: { master: pve3, rules: [{ services: ['ct:110'], nodes: [pve1, pve2, pve3], priorities: { pve2: 2, pve1: 1, pve3: 1 } }] }
config: { machines: { backup: { kind: pbs, vmid: 110, name: pbs } }, deadlines: { maintenance: 5 } }
do:
  - { when: pve/pve2/maintenance-on started, node: pve3, does: power-cycles }
  - { when: +2200ms after pve/pve2/maintenance-on started, kill: agent, restart-after: 20s }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { 110: { running: true, at-home: true, interruptions: 2 } }
