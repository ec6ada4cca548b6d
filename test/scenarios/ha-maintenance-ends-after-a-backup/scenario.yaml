intent: A node must stay in HA maintenance during a backup on a container that an HA rule brings home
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
      work: [{ task: backup, of: 'tank:host/laptop', after: 2m, for: 20m }]
ha: { rules: [{ services: ['ct:110'], nodes: [pve1, pve2, pve3], priorities: { pve2: 2, pve1: 1, pve3: 1 } }] }
config: { machines: { backup: { kind: pbs, vmid: 110, name: pbs } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { 110: { running: true, at-home: true } }
