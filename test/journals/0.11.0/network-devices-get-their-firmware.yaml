intent: After everything else the devices of the network must get their firmware, leaves first and one at a time, the console restarted last, and each be proven by its own clock
world: three-nodes
due: []
controllers:
  192.0.2.1:
    backup-age: 30h
    devices:
      '74:ac:b9:00:00:01': { type: udm, name: Dream Machine, model: UDMPRO, version: 4.3.9.20000, newer: 4.4.6.30000 }
      '74:ac:b9:00:00:02': { type: usw, name: core, model: US16P150, uplink: '74:ac:b9:00:00:01', newer: 7.2.120.16300 }
      '74:ac:b9:00:00:03': { type: usw, name: desk, model: USMINI, uplink: '74:ac:b9:00:00:02', newer: 2.1.6.762 , version: 2.1.5.700 }
      '74:ac:b9:00:00:10': { type: uap, name: attic, uplink: '74:ac:b9:00:00:02', newer: 7.2.120.16300 }
      '74:ac:b9:00:00:11': { type: uap, name: garden, uplink: '74:ac:b9:00:00:10', mesh: true, newer: 7.2.120.16300, boot-time: 4m }
      '74:ac:b9:00:00:12': { type: uap, name: hall, uplink: '74:ac:b9:00:00:03' }
    cables: { pve1: ['74:ac:b9:00:00:02'], pve2: ['74:ac:b9:00:00:02'], pve3: ['74:ac:b9:00:00:02'] }
config:
  receivers: { phone: { kind: ntfy, topic: patches, about: [reboot] } }
  machines:
    network:
      kind: unifi
      host: 192.0.2.1
      key: { env: UNIFI }
      action: both
      devices:
        '74:AC:B9:00:00:01': console
        '74:ac:b9:00:00:02': core
        '74:ac:b9:00:00:03': desk
        '74:ac:b9:00:00:10': attic
        '74:ac:b9:00:00:11': garden
        '74:ac:b9:00:00:12': hall
expect:
  run: finished
