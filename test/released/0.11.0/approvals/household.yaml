intent: All that the configuration names must be patched, updated or renewed in one run
world: three-nodes
due: [pve2]
guests:
  101:
    name: pbs
    on: pve1
    config: { agent: '1' }
    inside:
      product: pbs
      pending: [{ name: proxmox-backup-server, from: 4.0.20-1, to: 4.1.0-1 }]
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
  110:
    kind: lxc
    name: dns1
    on: pve2
    inside: { pending: [{ name: unbound, from: 1.22.0-2, to: 1.22.0-2+deb13u1 }], services: [unbound.service] }
  120:
    name: web
    on: pve3
    config: { agent: '1' }
    inside:
      pending: [{ name: libc6, from: 2.41-12, to: 2.41-12+deb13u1 }, { name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }]
      services: [nginx.service]
  201: { kind: lxc, name: ca, on: pve2, inside: { authority: {} } }
  203:
    kind: lxc
    name: front
    on: pve3
    inside:
      services: [nginx.service]
      tls: { certificate: /etc/nginx/web.crt, key: /etc/nginx/web.key, names: [web.home.arpa], left: 90h }
storages:
  backups: { type: pbs, server: 10.98.0.101 }
  media: { type: cifs, content: iso, server: 192.0.2.5 }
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
controllers:
  192.0.2.1:
    backup-age: 30h
    devices:
      '74:ac:b9:00:00:01': { type: ugw, name: gateway }
      '74:ac:b9:00:00:02': { type: uap, name: attic, uplink: '74:ac:b9:00:00:01', newer: 7.2.120.16300 }
prometheus: { at: '192.0.2.9:9090', targets: ['192.0.2.5:9100'] }
config:
  guests: { patch: { 110: dns1, 120: { name: web, snapshot: true } } }
  machines:
    backup: { kind: pbs, vmid: 101, name: pbs }
    nas: { kind: omv, host: 192.0.2.5 }
    media: { kind: linux, host: 192.0.2.6, user: admin }
    network:
      kind: unifi
      host: 192.0.2.1
      key: { env: UNIFI }
      action: both
      devices: { '74:ac:b9:00:00:02': attic }
  certificates:
    web: { names: [web.home.arpa], ca: 201, files: { on: 203, certificate: /etc/nginx/web.crt, key: /etc/nginx/web.key, reload: [systemctl, reload, nginx] } }
  exporters:
    node: { on: [nas] }
  prometheus: http://192.0.2.9:9090
expect:
  run: finished
