intent: A NAS whose window closed before its upgrade must serve its guests until the next window, and then begin again
world: three-nodes
due: []
storages: { nas: { type: nfs, server: 192.0.2.5 } }
guests:
  104: { name: shop, on: pve2, storage: nas }
  105: { name: blog, on: pve3, storage: nas }
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [smbd.service]
config:
  guests: { policy: { 104: shutdown, 105: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
  windows: [sun 04:00-04:45, sun 14:00-16:30]
  time_zone: UTC
do:
  - when: machines/nas/close started
    clock: jumps
    by: 50m
  - when: +552m after run paused
    person: lets-timer-start
expect:
  run: finished
  guests: { 104: { running: true, interruptions: 2 }, 105: { running: true, interruptions: 2 } }
