intent: An upgrade that the journal shows to be ours must be brought to its end after a power cut, by dpkg first and apt then
world: three-nodes
due: [pve2]
do:
  - when: package pve-manager changes on pve2
    node: pve2
    does: power-cycles
  - when: +2m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { packages-pending: 0, whole: true } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
