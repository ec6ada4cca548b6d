intent: When proxroll is killed right before it orders a restart, the device must get its order afterwards, and as long as ever to follow it
world: three-nodes
due: []
controllers:
  192.0.2.1:
    devices:
      '74:ac:b9:00:00:01': { type: ugw, name: gateway }
      '74:ac:b9:00:00:02': { type: uap, name: attic, uplink: '74:ac:b9:00:00:01' }
config:
  machines:
    network:
      kind: unifi
      host: 192.0.2.1
      key: { env: UNIFI }
      action: restart
      devices: { '74:ac:b9:00:00:02': attic }
do:
  - { when: unifi/attic/restart started, kill: agent, restart-after: 60s }
expect:
  run: finished
