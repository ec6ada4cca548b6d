intent: Fedora and Alpine Linux must be patched by their own tools, an Alpine without systemd and with little more than BusyBox; a Fedora that is reached through its guest agent, which may not run dnf there, must be left alone with the way to reach it; what is an appliance or runs Windows must be left alone
world: three-nodes
due: []
guests:
  110:
    name: cloud
    on: pve1
    inside:
      system: fedora
      pending:
        - { name: nginx, from: 1:1.26.2-1.fc43, to: 1:1.26.3-1.fc43 }
        - { name: kernel-core, from: 6.17.4-300.fc43, to: 6.17.5-300.fc43, origin: security }
      services: [nginx.service]
  111:
    kind: lxc
    name: proxy
    on: pve2
    inside:
      system: alpine
      pending: [{ name: musl, from: 1.2.5-r0, to: 1.2.5-r1 }, { name: nginx, from: 1.28.0-r0, to: 1.28.0-r1 }]
      services: [nginx.service]
  112:
    kind: lxc
    name: odd
    on: pve2
    inside: { system: alpine, pending: [{ name: odd, from: 1.0-r0, to: 1.1-r0 }], failing: [odd] }
  113: { kind: lxc, name: nas, on: pve3, inside: { files: { /usr/sbin/omv-salt: '' } } }
  115: { kind: lxc, name: rolling, on: pve3, inside: { system: arch, pending: [{ name: glibc, from: 2.41-1, to: 2.42-1 }] } }
  114: { name: desk, on: pve3, config: { agent: '1', ostype: win11 } }
  116:
    name: behind
    on: pve1
    config: { agent: '1' }
    inside: { system: fedora, pending: [{ name: nginx, from: 1:1.26.2-1.fc43, to: 1:1.26.3-1.fc43 }] }
config:
  guests: { patch: { 110: { name: cloud, ssh: root@10.98.0.110, snapshot: false }, 111: { name: proxy, snapshot: false }, 112: { name: odd, snapshot: false }, 113: { name: nas, snapshot: false }, 114: { name: desk, snapshot: false }, 115: { name: rolling, snapshot: false }, 116: { name: behind, snapshot: false } } }
expect:
  run: finished
