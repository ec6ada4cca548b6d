intent: The timer must patch nothing without an approval, also when a blocker passes while it starts
world: three-nodes
trigger: timer
config: { timer: approved-plans }
do:
  - { when: start, apt: locked, on: pve2, for: 90s, package: nano }
expect:
  run: blocked
  nodes: { each: { reboots: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
