intent: A resumed run must warn and retry if it cannot withdraw the request for HA maintenance that its last process left in the queue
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
ha: { master: pve3, rules: [{ services: ['ct:110'], nodes: [pve1, pve2, pve3], priorities: { pve2: 2, pve1: 1, pve3: 1 } }] }
config: { machines: { backup: { kind: pbs, vmid: 110, name: pbs } }, deadlines: { maintenance: 5 } }
do:
  - { when: pve/pve2/maintenance-on started, node: pve3, does: power-cycles }
  - { when: +2200ms after pve/pve2/maintenance-on started, kill: agent, restart-after: 20s }
  - { when: +10s after pve/pve2/maintenance-on started, call: fails, as: no-answer, host: pve1, command: ha-manager crm-command node-maintenance disable }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { 110: { running: true, at-home: true, interruptions: 2 } }
