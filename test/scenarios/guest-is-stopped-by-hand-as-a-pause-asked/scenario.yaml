intent: A guest that ignored its shutdown and was stopped by hand, as the pause asked, must run again after the reboot
world: three-nodes
due: [pve2]
guests: { 102: { shutdown-time: never } }
config: { guests: { policy: { 102: shutdown } } }
do:
  - when: +40m after run paused
    person: kills-guest
    guest: 102
  - when: +50m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
