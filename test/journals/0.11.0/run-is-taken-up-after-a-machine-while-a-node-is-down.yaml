intent: A run that is taken up while a node is down, once another machine was patched, must go on with the next one
world: three-nodes
due: [pve2]
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: [{ name: openmediavault, from: 8.5.6-1, to: 8.5.7-1 }]
    services: [smbd.service]
  192.0.2.6:
    name: media
    pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }]
    services: [jellyfin.service]
config:
  machines:
    media: { kind: linux, host: 192.0.2.6, wave: 1 }
    nas: { kind: omv, host: 192.0.2.5 }
do:
  - when: machines/nas/upgrade started
    node: pve3
    does: power-cycles
  - when: machines/nas/upgrade started
    kill: agent
    restart-after: 5s
expect:
  run: finished
