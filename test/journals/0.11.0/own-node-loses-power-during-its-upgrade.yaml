intent: When the own node loses power in the middle of its own upgrade the run must pause for a person to mend dpkg
world: three-nodes
due: [pve1]
config: { repair_dpkg: never }
do:
  - when: package pve-manager changes on pve1
    node: pve1
    does: power-cycles
  - when: +10m after run paused
    person: mends-dpkg
    node: pve1
  - when: +12m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve1: { reboots: 2, packages-pending: 0, whole: true } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
