intent: A repository that cannot be reached must pause the run before any node is touched, until it can be reached again
world: three-nodes
due: [pve2]
do:
  - when: start
    apt: repository-broken
    on: pve2
    uri: http://download.proxmox.com/debian/pve/
  - when: +1h after run paused
    apt: repository-mended
    on: pve2
    uri: http://download.proxmox.com/debian/pve/
  - when: +61m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
