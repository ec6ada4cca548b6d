intent: An HA guest that ignored its shutdown and was stopped by hand, as the pause asked, must run again after the reboot
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started }, shutdown-time: never }, 114: { name: mail, on: pve2, ha: { state: started } } }
config: { guests: { policy: { 102: shutdown } } }
do:
  - when: +40m after run paused
    person: kills-guest
    guest: 102
  - when: +50m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
