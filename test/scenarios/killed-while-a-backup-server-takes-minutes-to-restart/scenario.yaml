intent: A backup server that is still shutting down when a killed run goes on must be started again, and be open for others
world: three-nodes
due: []
guests:
  110:
    name: pbs
    on: pve2
    config: { agent: '1' }
    shutdown-time: 4m
    inside:
      product: pbs
      pending: [{ name: proxmox-kernel-6.17.4-1-pve-signed, to: 6.17.4-1 }]
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
config: { machines: { backup: { kind: pbs, vmid: 110, name: pbs, snapshot: false } } }
do:
  - { when: +2m after machines/vm 110 (pbs)/restart started, kill: agent, restart-after: 15s }
expect:
  run: finished
  guests: { 110: { running: true, interruptions: 1 } }
