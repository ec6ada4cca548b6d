intent: A run that is being cancelled must not advise a resume
world: three-nodes
due: [ pve2 ]
do:
  - { when: package libc6 changes on pve2, node: pve2, does: blocks-its-reboot }
  - { when: +20s after pve/pve2/reboot started, person: stops }
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true, at-home: true } }
