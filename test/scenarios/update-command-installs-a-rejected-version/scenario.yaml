intent: A machine whose update command gets around the pins, or uses dnf or apk, must be reported as failed with the rejected version
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: apps
    on: pve2
    inside:
      pending: [{ name: docker-ce-cli, source: docker-ce, from: '5:28.5.1-1', to: '5:29.0.0-1' }]
      update-command: { upgrades: without-pins }
  121:
    kind: lxc
    name: proxy
    on: pve3
    inside:
      system: alpine
      pending: [{ name: nginx, from: 1.26.2-r4, to: 1.26.3-r0 }]
      update-command: { upgrades: all }
machines:
  192.0.2.6:
    name: media
    system: fedora
    pending: [{ name: nginx, from: '2:1.26.2-1.fc41', to: '2:1.26.3-1.fc41' }]
    update-command: { upgrades: all }
rejections: [{ package: docker-ce, version: '5:29.*' }, { package: nginx, version: '*1.26.3*' }]
config:
  guests: { patch: { 120: { name: apps, snapshot: true, update: update }, 121: { name: proxy, update: update, snapshot: false } } }
  machines: { media: { kind: linux, host: 192.0.2.6, update: update } }
expect:
  run: finished
