intent: An operator must be able to accept that an interface is gone, and that acceptance must not cover the same interface on another node
world: three-nodes
due: [pve2, pve3]
nodes: { pve2: { links: [vmbr0, enp1s0f0] }, pve3: { links: [vmbr0, enp1s0f0] } }
do:
  - { when: pve2 is asked to reboot, node: pve2, returns-without-link: enp1s0f0 }
  - { when: pve3 is asked to reboot, node: pve3, returns-without-link: enp1s0f0 }
  - { when: +5m after run paused, person: accepts, findings: [pve3/interface/enp1s0f0] }
  - { when: +5m after run paused, only: 2nd, person: accepts, findings: [pve2/interface/enp1s0f0] }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 1 } }
  guests: { each: { running: true, at-home: true } }
