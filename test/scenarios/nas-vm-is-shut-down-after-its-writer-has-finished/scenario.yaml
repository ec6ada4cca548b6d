intent: A NAS guest must not be shut down for its node's reboot while somebody writes to it
world: three-nodes
due: [pve2]
guests:
  110:
    name: nas
    on: pve2
    storage: local
    config: { agent: '1' }
    inside: { product: omv, pending: [], services: [smbd.service], work: [{ writer: alice, of: /srv/data/report.odt, for: 10m }] }
config: { guests: { policy: { 110: shutdown } }, machines: { nas: { kind: omv, vmid: 110, name: nas } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
  guests: { 110: { running: true, interruptions: 1 } }
