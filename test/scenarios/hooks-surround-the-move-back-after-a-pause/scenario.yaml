intent: Containers that restart on their way back after a pause must get their "before" hook again, also if the HA manager moves them
world: three-nodes
due: [pve2]
nodes: { pve1: { files: { /usr/local/sbin/note: '#!/bin/sh' } } }
guests:
  201: { kind: lxc, name: plain, on: pve2 }
  202: { kind: lxc, name: managed, on: pve2, ha: {} }
config:
  hooks:
    drain: { for: guests, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
do:
  - when: pve2 goes down
    person: pauses
  - when: +10m after run paused
    person: resumes
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
