intent: When proxroll is killed while a NAS is patched, its shares must be back afterwards and the next machine follow
world: three-nodes
due: []
guests:
  101:
    name: pbs
    on: pve1
    config: { agent: '1' }
    inside:
      product: pbs
      pending: [{ name: proxmox-backup-server, from: 4.0.20-1, to: 4.1.0-1 }, { name: proxmox-kernel-6.17.4-1-pve-signed, to: 6.17.4-1 }]
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '', usb: 'type=read-only,message=disk is away' }
      work: [{ task: backup, of: 'tank:vm/105', for: 3m }]
  110:
    kind: lxc
    name: dns1
    on: pve2
    inside: { pending: [{ name: unbound, from: 1.22.0-2, to: 1.22.0-2+deb13u1 }], services: [unbound.service] }
storages:
  backups: { type: pbs, server: 10.98.0.101 }
  media: { type: cifs, content: iso, server: 192.0.2.5 }
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: [{ name: openmediavault, from: 8.5.6-1, to: 8.5.7-1 }, { name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [smbd.service]
    settings: [nfs]
    changes-settings: [samba, avahi]
    work: [{ writer: alice, of: /srv/data/report.odt, after: 5m, for: 2m }]
  192.0.2.6:
    name: media
    pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }]
    services: [jellyfin.service]
config:
  guests: { patch: { 110: { name: dns1, snapshot: false } } }
  machines:
    backup: { kind: pbs, vmid: 101, name: pbs, snapshot: false }
    nas: { kind: omv, host: 192.0.2.5 }
    media: { kind: linux, host: 192.0.2.6, user: admin }
do:
  - { when: machines/nas/upgrade started, kill: agent, restart-after: 5s }
expect:
  run: finished
