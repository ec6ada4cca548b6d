intent: A VM that goes down on its way home a quarter of an hour after it was asked to must run again before the run ends
world: three-nodes
due: [pve2]
guests:
  102: { shutdown-time: 14m, on-boot: false }
machines:
  192.0.2.6:
    name: media
    pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }, { name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [nginx.service]
    shutdown-time: 9m
config:
  guests: { policy: { 102: restart } }
  machines: { media: { kind: linux, host: 192.0.2.6 } }
do:
  - when: +20m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 2 } }
