intent: With migrate-or-shutdown, a tied guest must be shut down with or without HA, and a guest that a backup locks must wait and then move
world: three-nodes
due: [pve2]
config: { guests: { policy: { all: migrate-or-shutdown } } }
guests:
  121: { on: pve2, name: gpu, memory: 1GiB, config: { hostpci0: '0000:01:00.0' } }
  122: { on: pve2, name: ledger, memory: 1GiB, storage: local, ha: { state: started } }
  123: { on: pve2, name: api, memory: 1GiB, ha: { state: started } }
do:
  - { when: pve/pve2/fetch started, person: starts-backup, guest: 102, takes: 5m }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
  guests:
    102: { running: true, at-home: true, interruptions: 0 }
    121: { running: true, at-home: true, interruptions: 1 }
    122: { running: true, at-home: true, interruptions: 1 }
    123: { running: true, at-home: true, interruptions: 0 }
