intent: A stale lock that appears during a run of the timer must cost only the reboot of its node
world: three-nodes
due: [pve2, pve3]
trigger: timer
do:
  - { when: pve/pve3/reboot done, guest: 102, is-locked: backup }
expect:
  run: finished
  nodes: { pve2: { reboots: 0, packages-pending: 0 }, pve3: { reboots: 1 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
