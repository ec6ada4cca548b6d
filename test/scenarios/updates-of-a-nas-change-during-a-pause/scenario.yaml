intent: A confirmed run must pause before it shuts down any guest if the updates of their NAS changed while it waited for a window
world: three-nodes
due: []
approved: shown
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
  - when: machines/nas/quiet started
    clock: jumps
    by: 50m
  - when: +1h after run paused
    apt: repository-moves
    on: [nas]
    packages: [{ name: curl, to: '99' }]
  - when: +2h after run paused
    person: refreshes-lists
    node: nas
  - when: +552m after run paused
    person: lets-timer-start
expect:
  run: paused
  pause: plan.moved
  guests: { 104: { running: true, interruptions: 0 }, 105: { running: true, interruptions: 0 } }
