intent: An update command that upgrades all packages itself must not install a rejected version
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: apps
    on: pve2
    inside:
      pending:
        - { name: docker-ce, from: '5:28.5.1-1', to: '5:29.0.0-1' }
        - { name: curl, from: 8.14.1-2, to: 8.14.1-3 }
      update-command: { upgrades: all }
rejections: [{ package: docker-ce, version: '*29.0*' }]
config:
  guests: { patch: { 120: { name: apps, update: update, snapshot: false } } }
expect:
  run: finished
