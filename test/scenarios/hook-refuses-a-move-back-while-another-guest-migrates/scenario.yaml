intent: A cancelled run must not list a guest as away that has arrived at home
world: three-nodes
due: [ pve2 ]
guests: { 201: { kind: lxc, name: app, on: pve2 } }
nodes:
  pve1:
    files:
      /usr/local/sbin/note: |-
        #!/bin/sh
        echo ok
      /usr/local/sbin/once: |-
        #!/bin/sh
        test -e /root/x || { touch /root/x; exit 0; }
        exit 75
config:
  hooks:
    guests:
      for: guests
      before: /usr/local/sbin/once
      after: /usr/local/sbin/note
      retry_minutes: 2
do:
  - { when: package libc6 changes on pve2, person: pauses }
  - { when: +5m after run paused, person: abandons }
expect: { run: abandoned, guests: { 102: { at-home: true }, 201: { at-home: false, running: true } } }
