intent: A "before" command that no longer succeeds after a pause must not keep a broken guest from being rolled back
world: three-nodes
due: []
nodes:
  pve1:
    files:
      /usr/local/sbin/note: '#!/bin/sh'
      /usr/local/sbin/ask: "#!/bin/sh\necho $PROXROLL_NAME does not answer\nexit 75"
guests:
  120:
    kind: lxc
    name: wiki
    on: pve2
    memory: 1GiB
    inside: { services: [nginx.service], update-command: { breaks: [nginx.service] } }
config:
  guests: { patch: { 120: { name: wiki, snapshot: true, update: update } } }
  hooks: { pool: { for: guests, before: /usr/local/sbin/note, after: /usr/local/sbin/note } }
do:
  - { when: +10s after guests/ct 120 (wiki)/prove started, person: terminates }
  - when: +1m after run paused
    person: edits-config
    config:
      guests: { patch: { 120: { name: wiki, snapshot: true, update: update } } }
      hooks: { pool: { for: guests, before: /usr/local/sbin/ask, after: /usr/local/sbin/note } }
  - { when: +2m after run paused, person: resumes }
expect: { run: finished, guests: { 120: { running: true, interruptions: 1 } } }
