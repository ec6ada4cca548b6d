intent: Guests must not be moved back to a node that lacks their bridge, even if its loss has been accepted
world: three-nodes
due: [pve2]
guests: { 104: { kind: lxc, name: files, on: pve2, memory: 2GiB } }
do:
  - { when: pve2 is asked to reboot, node: pve2, returns-without-link: vmbr0 }
  - { when: +5m after run paused, person: accepts, findings: [pve2/interface/vmbr0] }
expect:
  run: finished
  guests: { each: { running: true }, 102: { at-home: false }, 104: { at-home: false } }
