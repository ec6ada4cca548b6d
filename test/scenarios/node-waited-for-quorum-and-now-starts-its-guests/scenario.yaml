intent: A node that was emptied and then booted without quorum must be emptied again once quorum lets it start its guests
world: three-nodes
due: [pve3]
nodes: { pve4: {} }
guests:
  103: { on-boot: true }
config:
  drain: always
  guests: { policy: { 103: shutdown } }
do:
  - when: pve/pve3/drain done
    node: pve2
    does: down
  - when: pve/pve3/drain done
    node: pve4
    does: down
  - when: pve/pve3/drain done
    node: pve3
    does: power-cycles
  - when: +10m after run paused
    person: resumes
  - when: +12m after run paused
    node: pve2
    does: switched-on
  - when: +12m after run paused
    node: pve4
    does: switched-on
expect:
  run: finished
  nodes: { pve3: { reboots: 2, packages-pending: 0, whole: true } }
  guests: { each: { running: true, at-home: true } }
