intent: A run that cannot go on while a reboot it ordered may still come must leave the cluster locked, so that no other node begins one
world: three-nodes
due: [pve2]
do:
  - when: pve/pve2/reboot started
    call: fails
    as: no-answer
    too-late: true
    host: pve2
    command: systemd-run --unit=proxroll-reboot
  - when: pve/pve2/reboot started
    call: fails
    as: no-answer
    host: pve2
    command: systemctl show proxroll-reboot
  - when: pve/pve2/reboot acting
    disk: full
  - when: +10m after pve2 comes up
    disk: roomy
  - when: +11m after pve2 comes up
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
