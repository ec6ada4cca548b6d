intent: A guest that was stopped for an upgrade and started again with a power cut must be stopped again before the upgrade goes on
world: three-nodes
due: [pve2]
guests:
  102: { on-boot: true }
config:
  drain: always
  guests: { policy: { 102: shutdown } }
do:
  - when: apt upgrade begins on pve2
    node: pve2
    does: power-cycles
  - when: +10m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 2, packages-pending: 0, whole: true } }
  guests: { each: { running: true, at-home: true } }
