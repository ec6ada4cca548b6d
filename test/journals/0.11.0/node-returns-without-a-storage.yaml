intent: A node that comes back without one of its storages must get no guests back until the storage is there
world: three-nodes
due: [pve2]
do:
  - when: pve2 is asked to reboot
    node: pve2
    returns-without-storage: shared
  - when: +10m after run paused
    node: pve2
    finds-storage: shared
  - when: +12m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
